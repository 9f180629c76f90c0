# Caches and mirrors: copies upstream's batches to the same offsets of local logs.
target_sources(gneiss_server_cold PRIVATE
  ${CMAKE_CURRENT_SOURCE_DIR}/cache_demand.cc
  ${CMAKE_CURRENT_SOURCE_DIR}/cache_space.cc
  ${CMAKE_CURRENT_SOURCE_DIR}/divergence_search.cc
  ${CMAKE_CURRENT_SOURCE_DIR}/mirror.cc
  ${CMAKE_CURRENT_SOURCE_DIR}/mirror_batches.cc
  ${CMAKE_CURRENT_SOURCE_DIR}/mirror_checkpoints.cc
  ${CMAKE_CURRENT_SOURCE_DIR}/mirror_fetcher.cc
  ${CMAKE_CURRENT_SOURCE_DIR}/mirror_report.cc
  ${CMAKE_CURRENT_SOURCE_DIR}/mirror_state.cc
  ${CMAKE_CURRENT_SOURCE_DIR}/mirrored_partition.cc
  ${CMAKE_CURRENT_SOURCE_DIR}/mirrored_partition_cache.cc)

gneiss_test(mirror_test
  SOURCES cache_demand_test.cc mirror_faults_test.cc mirror_simulation_test.cc
  DEPS gneiss_server_testing)
