# SPDX-License-Identifier: Apache-2.0
# The sources that use Beast are adjacent, so that few units of a unity build include it.
target_sources(gneiss_server_cold PRIVATE
  ${CMAKE_CURRENT_SOURCE_DIR}/control_client.cc
  ${CMAKE_CURRENT_SOURCE_DIR}/http_dispatcher.cc
  ${CMAKE_CURRENT_SOURCE_DIR}/http_exchange.cc
  ${CMAKE_CURRENT_SOURCE_DIR}/http_server.cc
  ${CMAKE_CURRENT_SOURCE_DIR}/http_stream.cc
  ${CMAKE_CURRENT_SOURCE_DIR}/http_caller.cc
  ${CMAKE_CURRENT_SOURCE_DIR}/http_json.cc
  ${CMAKE_CURRENT_SOURCE_DIR}/http_permission.cc
  ${CMAKE_CURRENT_SOURCE_DIR}/http_security.cc
  ${CMAKE_CURRENT_SOURCE_DIR}/local_socket.cc
  ${CMAKE_CURRENT_SOURCE_DIR}/origin_policy.cc
  ${CMAKE_CURRENT_SOURCE_DIR}/remote_keys.cc
  ${CMAKE_CURRENT_SOURCE_DIR}/route_table.cc
  ${CMAKE_CURRENT_SOURCE_DIR}/scram_passwords.cc)

# The part that the tools need too.
gneiss_library(gneiss_http_client PART_OF gneiss_client_support
  SOURCES http_client.cc http_url.cc
  DEPS gneiss_asio gneiss_common Boost::url)
target_link_libraries(gneiss_server_cold PRIVATE gneiss_http_client)

gneiss_test(server_http_test
  SOURCES http_json_test.cc http_security_test.cc http_server_test.cc http_url_test.cc
          origin_policy_test.cc route_table_test.cc
  DEPS gneiss_server_testing)
