# Delivers the timers of delay topics.
target_sources(gneiss_server_cold PRIVATE
  ${CMAKE_CURRENT_SOURCE_DIR}/delay_partition.cc
  ${CMAKE_CURRENT_SOURCE_DIR}/delay_service.cc
  ${CMAKE_CURRENT_SOURCE_DIR}/timer_target.cc)

gneiss_test(delay_test SOURCES delay_partition_test.cc DEPS gneiss_server_testing gneiss_engine_testing)
