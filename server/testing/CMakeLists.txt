# SPDX-License-Identifier: Apache-2.0
# What tests of several folders stand on.
add_subdirectory(replication)

gneiss_test_library(gneiss_server_testing
  SOURCES certificates.cc fake_leader.cc fake_node.cc fake_quorum.cc in_process_broker.cc
          memory_partition_log.cc scripted_server.cc tls_client.cc
  DEPS gneiss_simulation gneiss_server gneiss_engine_testing OpenSSL::SSL OpenSSL::Crypto)
target_compile_definitions(gneiss_server_testing INTERFACE
  GNEISS_BINARY="${CMAKE_RUNTIME_OUTPUT_DIRECTORY}/gneiss")
