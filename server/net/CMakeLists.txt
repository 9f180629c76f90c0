# SPDX-License-Identifier: Apache-2.0
target_sources(gneiss_server PRIVATE
  ${CMAKE_CURRENT_SOURCE_DIR}/connection.cc
  ${CMAKE_CURRENT_SOURCE_DIR}/connection_request.cc
  ${CMAKE_CURRENT_SOURCE_DIR}/connection_set.cc
  ${CMAKE_CURRENT_SOURCE_DIR}/fragment_writer.cc
  ${CMAKE_CURRENT_SOURCE_DIR}/frame_reader.cc
  ${CMAKE_CURRENT_SOURCE_DIR}/memory_budget.cc
  ${CMAKE_CURRENT_SOURCE_DIR}/response_queue.cc
  ${CMAKE_CURRENT_SOURCE_DIR}/send_buffer.cc
  ${CMAKE_CURRENT_SOURCE_DIR}/work_loops.cc
  ${CMAKE_CURRENT_SOURCE_DIR}/write_backlogs.cc)
target_sources(gneiss_server_cold PRIVATE
  ${CMAKE_CURRENT_SOURCE_DIR}/complaint_log.cc
  ${CMAKE_CURRENT_SOURCE_DIR}/connection_counts.cc
  ${CMAKE_CURRENT_SOURCE_DIR}/connection_login.cc
  ${CMAKE_CURRENT_SOURCE_DIR}/handshake_step.cc
  ${CMAKE_CURRENT_SOURCE_DIR}/listener.cc
  ${CMAKE_CURRENT_SOURCE_DIR}/proxy_protocol.cc
  ${CMAKE_CURRENT_SOURCE_DIR}/foreign_protocol.cc
  ${CMAKE_CURRENT_SOURCE_DIR}/listener_set.cc
  ${CMAKE_CURRENT_SOURCE_DIR}/listening_sockets.cc
  ${CMAKE_CURRENT_SOURCE_DIR}/port_offer.cc)

gneiss_test(server_net_test
  SOURCES bad_input_test.cc
          connection_counts_test.cc connection_test.cc fragment_writer_test.cc handshakes_test.cc
          listener_set_test.cc listener_test.cc listening_sockets_test.cc memory_budget_test.cc
          loop_choice_test.cc
          response_queue_test.cc slow_reader_test.cc tls_test.cc work_loops_test.cc
          proxy_protocol_test.cc write_backlogs_test.cc
  DEPS gneiss_server_testing)
gneiss_test(port_offer_test SOURCES port_offer_test.cc DEPS gneiss_server)
