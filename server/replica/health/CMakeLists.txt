# How far a replica is trusted.
target_sources(gneiss_server PRIVATE ${CMAKE_CURRENT_SOURCE_DIR}/replica_plan.cc)

gneiss_test(replica_health_test SOURCES replica_plan_test.cc DEPS gneiss_server)
