# SPDX-License-Identifier: Apache-2.0
target_sources(gneiss_server PRIVATE
  ${CMAKE_CURRENT_SOURCE_DIR}/known_brokers.cc
  ${CMAKE_CURRENT_SOURCE_DIR}/access_of.cc
  ${CMAKE_CURRENT_SOURCE_DIR}/api_table.cc
  ${CMAKE_CURRENT_SOURCE_DIR}/charge.cc
  ${CMAKE_CURRENT_SOURCE_DIR}/claim.cc
  ${CMAKE_CURRENT_SOURCE_DIR}/request_wakeup.cc)
target_sources(gneiss_server_cold PRIVATE
  ${CMAKE_CURRENT_SOURCE_DIR}/api_table_text.cc)

gneiss_test(dispatch_test
  SOURCES charge_test.cc
  DEPS gneiss_server_testing)
