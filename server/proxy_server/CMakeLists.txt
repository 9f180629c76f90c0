# SPDX-License-Identifier: Apache-2.0
# `gneiss --proxy`.
gneiss_library(gneiss_proxy
  SOURCES relay_admission.cc relay_connection.cc relay_session.cc relay_socket.cc relayed_apis.cc
  DEPS gneiss_server)
gneiss_library(gneiss_proxy_cold COLD
  SOURCES connector_pool.cc error_responses.cc fault_routes.cc fault_rules.cc handshake_observer.cc
          node_listeners.cc own_responses.cc proxy_config.cc proxy_server.cc relay_faults.cc
          request_log.cc rewrite.cc upstream_checks.cc upstream_directory.cc upstream_nodes.cc
  DEPS gneiss_proxy)
target_link_libraries(gneiss_proxy PUBLIC gneiss_proxy_cold)

gneiss_test(proxy_server_test
  SOURCES connector_pool_test.cc fault_rules_test.cc proxy_config_test.cc relay_session_test.cc
          upstream_directory_test.cc
  DEPS gneiss_proxy gneiss_message_cases)
gneiss_fuzzer(fuzz_relay_session
  SOURCES fuzz/fuzz_relay_session.cc
  CORPUS ${CMAKE_CURRENT_SOURCE_DIR}/fuzz/corpus
  RUNS 30000
  DEPS gneiss_proxy)
