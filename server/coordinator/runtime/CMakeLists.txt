# What all coordinators share: shards and their leadership, the internal topic's log, alarms.
target_sources(gneiss_server_cold PRIVATE
  ${CMAKE_CURRENT_SOURCE_DIR}/coordinator_log.cc
  ${CMAKE_CURRENT_SOURCE_DIR}/deferred_loads.cc
  ${CMAKE_CURRENT_SOURCE_DIR}/loop_alarm.cc
  ${CMAKE_CURRENT_SOURCE_DIR}/shard_replay.cc)

# The pure state machines use this, too.
gneiss_library(gneiss_java_string PART_OF gneiss_state_machines
  SOURCES java_string.cc DEPS gneiss_base)
target_link_libraries(gneiss_server PUBLIC gneiss_java_string)

gneiss_library(gneiss_state_memory PART_OF gneiss_state_machines
  SOURCES state_memory.cc DEPS gneiss_common gneiss_base)
target_link_libraries(gneiss_server PUBLIC gneiss_state_memory)

gneiss_test(coordinator_runtime_test
  SOURCES coordinator_log_test.cc coordinator_runtime_test.cc java_string_test.cc loop_alarm_test.cc
          state_memory_test.cc
  DEPS gneiss_server_testing)
