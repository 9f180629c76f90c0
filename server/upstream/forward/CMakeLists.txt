# Store and forward: sends the records of local topics to the upstream cluster, once and in order.
target_sources(gneiss_server_cold PRIVATE
  ${CMAKE_CURRENT_SOURCE_DIR}/arrival_check.cc
  ${CMAKE_CURRENT_SOURCE_DIR}/forward_batch.cc
  ${CMAKE_CURRENT_SOURCE_DIR}/forward_cursor.cc
  ${CMAKE_CURRENT_SOURCE_DIR}/forward_report.cc
  ${CMAKE_CURRENT_SOURCE_DIR}/forward_requests.cc
  ${CMAKE_CURRENT_SOURCE_DIR}/forward_round.cc
  ${CMAKE_CURRENT_SOURCE_DIR}/forward_scheduler.cc
  ${CMAKE_CURRENT_SOURCE_DIR}/forward_sender.cc
  ${CMAKE_CURRENT_SOURCE_DIR}/forward_state.cc
  ${CMAKE_CURRENT_SOURCE_DIR}/forwarded_partition.cc
  ${CMAKE_CURRENT_SOURCE_DIR}/forwarder.cc)

gneiss_test(forward_test
  SOURCES forward_batch_test.cc forward_simulation_test.cc forward_state_test.cc forwarder_test.cc
  DEPS gneiss_server_testing)
