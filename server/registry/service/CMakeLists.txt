# The registry in a running broker: its topic, loading, and conditional appends.
target_sources(gneiss_server_cold PRIVATE
  ${CMAKE_CURRENT_SOURCE_DIR}/max_id_keeper.cc
  ${CMAKE_CURRENT_SOURCE_DIR}/registry_config.cc
  ${CMAKE_CURRENT_SOURCE_DIR}/schema_registry.cc
  ${CMAKE_CURRENT_SOURCE_DIR}/schemas_leader.cc
  ${CMAKE_CURRENT_SOURCE_DIR}/schemas_topic.cc)
target_link_libraries(gneiss_server PUBLIC gneiss_registry_store)

gneiss_test(registry_service_test
  SOURCES schemas_leader_test.cc writers_simulation_test.cc ../rest/rest_server_test.cc
  DEPS gneiss_server_testing)
