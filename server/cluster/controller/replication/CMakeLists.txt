# The decisions of a quorum's active controller about brokers and partitions, as pure functions.
target_sources(gneiss_server_cold PRIVATE
  ${CMAKE_CURRENT_SOURCE_DIR}/broker_plans.cc
  ${CMAKE_CURRENT_SOURCE_DIR}/controller_plans.cc
  ${CMAKE_CURRENT_SOURCE_DIR}/election_plans.cc
  ${CMAKE_CURRENT_SOURCE_DIR}/leader_election.cc
  ${CMAKE_CURRENT_SOURCE_DIR}/partition_change.cc
  ${CMAKE_CURRENT_SOURCE_DIR}/partition_planner.cc
  ${CMAKE_CURRENT_SOURCE_DIR}/partition_plans.cc
  ${CMAKE_CURRENT_SOURCE_DIR}/replica_growth.cc)

gneiss_test(replication_plans_test
  SOURCES default_plans_test.cc replication_plans_test.cc
  DEPS gneiss_server)
