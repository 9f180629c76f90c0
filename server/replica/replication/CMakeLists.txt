# Partitions of which several brokers have a copy: the leader's side and the followers'.
target_sources(gneiss_server PRIVATE
  ${CMAKE_CURRENT_SOURCE_DIR}/replica_fetcher.cc
  ${CMAKE_CURRENT_SOURCE_DIR}/fetched_batches.cc
  ${CMAKE_CURRENT_SOURCE_DIR}/followed_partitions.cc
  ${CMAKE_CURRENT_SOURCE_DIR}/follower_state.cc
  ${CMAKE_CURRENT_SOURCE_DIR}/leader_state.cc
  ${CMAKE_CURRENT_SOURCE_DIR}/led_partitions.cc
  ${CMAKE_CURRENT_SOURCE_DIR}/link_mailbox.cc
  ${CMAKE_CURRENT_SOURCE_DIR}/link_session.cc
  ${CMAKE_CURRENT_SOURCE_DIR}/replica_set.cc)
target_sources(gneiss_server_cold PRIVATE
  ${CMAKE_CURRENT_SOURCE_DIR}/isr_updates.cc
  ${CMAKE_CURRENT_SOURCE_DIR}/leader_calls.cc
  ${CMAKE_CURRENT_SOURCE_DIR}/log_ends.cc
  ${CMAKE_CURRENT_SOURCE_DIR}/replication.cc)

gneiss_test(replication_test
  SOURCES
    replica_fetcher_test.cc
    fetched_batches_test.cc
    follower_state_test.cc
    link_mailbox_test.cc
    link_session_test.cc
    log_dir_speeds_test.cc
  DEPS gneiss_server_testing)

gneiss_test(leader_test
  SOURCES isr_updates_test.cc leader_state_test.cc led_partitions_test.cc
  DEPS gneiss_server_testing)

if(NOT GNEISS_SANITIZE STREQUAL "thread")  # as in protocol/fuzz
  gneiss_fuzzer(fuzz_shipped_batches
    SOURCES fuzz/fuzz_shipped_batches.cc
    CORPUS ${CMAKE_CURRENT_SOURCE_DIR}/fuzz/corpus/fuzz_shipped_batches
    DEPS gneiss_fuzz gneiss_server)
endif()
