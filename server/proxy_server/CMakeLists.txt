# SPDX-License-Identifier: Apache-2.0
# `gneiss --proxy`.
gneiss_library(gneiss_proxy COLD
  SOURCES relay_admission.cc relay_connection.cc relay_session.cc relay_socket.cc relayed_apis.cc
          request_log.cc node_listeners.cc own_responses.cc proxy_config.cc proxy_server.cc
          rewrite.cc upstream_nodes.cc
  DEPS gneiss_server)

gneiss_test(proxy_server_test
  SOURCES proxy_config_test.cc relay_session_test.cc
  DEPS gneiss_proxy gneiss_message_cases)
gneiss_fuzzer(fuzz_relay_session
  SOURCES fuzz/fuzz_relay_session.cc
  CORPUS ${CMAKE_CURRENT_SOURCE_DIR}/fuzz/corpus
  RUNS 30000
  DEPS gneiss_proxy)
