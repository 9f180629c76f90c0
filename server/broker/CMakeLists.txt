# The broker put together: who owns whom, in which order they start and stop.
target_sources(gneiss_server_cold PRIVATE
  ${CMAKE_CURRENT_SOURCE_DIR}/admin_server.cc
  ${CMAKE_CURRENT_SOURCE_DIR}/broker_impl.cc
  ${CMAKE_CURRENT_SOURCE_DIR}/node_security.cc
  ${CMAKE_CURRENT_SOURCE_DIR}/cluster_node.cc
  ${CMAKE_CURRENT_SOURCE_DIR}/damage_watch.cc
  ${CMAKE_CURRENT_SOURCE_DIR}/coordinator_handback.cc
  ${CMAKE_CURRENT_SOURCE_DIR}/coordinator_headroom.cc
  ${CMAKE_CURRENT_SOURCE_DIR}/data_at_start.cc
  ${CMAKE_CURRENT_SOURCE_DIR}/idle_trim.cc
  ${CMAKE_CURRENT_SOURCE_DIR}/log_start_lookup.cc
  ${CMAKE_CURRENT_SOURCE_DIR}/memory_plan.cc
  ${CMAKE_CURRENT_SOURCE_DIR}/cluster_readiness.cc
  ${CMAKE_CURRENT_SOURCE_DIR}/part_options.cc
  ${CMAKE_CURRENT_SOURCE_DIR}/standalone_partitions.cc
  ${CMAKE_CURRENT_SOURCE_DIR}/bootstrap_access.cc)

gneiss_test(memory_plan_test
  SOURCES cluster_readiness_test.cc idle_trim_test.cc memory_plan_test.cc part_options_test.cc
          bootstrap_access_test.cc
  DEPS gneiss_server gneiss_engine_testing)

gneiss_test(cluster_stop_test
  SOURCES cluster_stop_test.cc
  DEPS gneiss_server_testing)
gneiss_test(core_count_test SOURCES core_count_test.cc DEPS gneiss_server_testing)
