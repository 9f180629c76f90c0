target_sources(gneiss_server PRIVATE
  ${CMAKE_CURRENT_SOURCE_DIR}/cold_reads.cc
  ${CMAKE_CURRENT_SOURCE_DIR}/disk_fetch.cc
  ${CMAKE_CURRENT_SOURCE_DIR}/fetch_pass.cc
  ${CMAKE_CURRENT_SOURCE_DIR}/fetch_memory_budget.cc
  ${CMAKE_CURRENT_SOURCE_DIR}/fetch_session.cc
  ${CMAKE_CURRENT_SOURCE_DIR}/fetch_session_cache.cc
  ${CMAKE_CURRENT_SOURCE_DIR}/fetch_waiter.cc
  ${CMAKE_CURRENT_SOURCE_DIR}/fetch_messages.cc
  ${CMAKE_CURRENT_SOURCE_DIR}/follower_fetch.cc
  ${CMAKE_CURRENT_SOURCE_DIR}/follower_read.cc
  ${CMAKE_CURRENT_SOURCE_DIR}/replica_feed.cc
  ${CMAKE_CURRENT_SOURCE_DIR}/feed_wait.cc)

gneiss_test(fetch_test
  SOURCES
    cold_reads_test.cc
    fetch_pass_test.cc
    fetch_pass_replica_test.cc
    fetch_memory_budget_test.cc
    fetch_session_cache_test.cc
    fetch_session_test.cc
    fetch_waiter_test.cc
    replica_feed_test.cc
  DEPS gneiss_server_testing)
