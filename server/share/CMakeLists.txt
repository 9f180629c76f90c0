# The share-partition leader: share sessions, acquisition, acknowledgements.
add_subdirectory(partition)
add_subdirectory(dead_letters)
add_subdirectory(lag)

target_sources(gneiss_server_cold PRIVATE
  ${CMAKE_CURRENT_SOURCE_DIR}/share_fetch_pass.cc
  ${CMAKE_CURRENT_SOURCE_DIR}/share_log_read.cc
  ${CMAKE_CURRENT_SOURCE_DIR}/share_partition_leader.cc
  ${CMAKE_CURRENT_SOURCE_DIR}/share_partition_load.cc
  ${CMAKE_CURRENT_SOURCE_DIR}/share_partition_manager.cc
  ${CMAKE_CURRENT_SOURCE_DIR}/share_session_cache.cc)

gneiss_test(share_leader_test
  SOURCES share_partition_leader_test.cc share_session_cache_test.cc share_wait_queue_test.cc
  DEPS gneiss_server_testing)
