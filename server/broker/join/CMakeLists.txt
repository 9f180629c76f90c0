# The data of a broker on their way into a cluster, and out of it.
target_sources(gneiss_server_cold PRIVATE
  ${CMAKE_CURRENT_SOURCE_DIR}/group_move.cc
  ${CMAKE_CURRENT_SOURCE_DIR}/join_cluster.cc
  ${CMAKE_CURRENT_SOURCE_DIR}/leave_cluster.cc
  ${CMAKE_CURRENT_SOURCE_DIR}/own_retention.cc)

gneiss_test(join_test
  SOURCES group_move_test.cc join_cluster_test.cc leave_cluster_test.cc
  DEPS gneiss_server_testing)
