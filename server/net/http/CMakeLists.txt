# SPDX-License-Identifier: Apache-2.0
target_sources(gneiss_server PRIVATE
  ${CMAKE_CURRENT_SOURCE_DIR}/control_client.cc
  ${CMAKE_CURRENT_SOURCE_DIR}/http_client.cc
  ${CMAKE_CURRENT_SOURCE_DIR}/http_message.cc
  ${CMAKE_CURRENT_SOURCE_DIR}/http_security.cc
  ${CMAKE_CURRENT_SOURCE_DIR}/http_server.cc
  ${CMAKE_CURRENT_SOURCE_DIR}/http_stream.cc
  ${CMAKE_CURRENT_SOURCE_DIR}/local_socket.cc
  ${CMAKE_CURRENT_SOURCE_DIR}/../../admin/pages.cc
  ${CMAKE_CURRENT_SOURCE_DIR}/../../admin/readiness.cc
  ${CMAKE_CURRENT_SOURCE_DIR}/remote_keys.cc)

gneiss_test(server_http_test
  SOURCES http_message_test.cc http_security_test.cc http_server_test.cc ../../admin/pages_test.cc
  DEPS gneiss_server_testing)
