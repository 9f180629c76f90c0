# The controller role of a node: its parts, its listeners and the APIs that only controllers serve.
target_sources(gneiss_server_cold PRIVATE
  ${CMAKE_CURRENT_SOURCE_DIR}/cluster_action_handlers.cc
  ${CMAKE_CURRENT_SOURCE_DIR}/controller_apis.cc
  ${CMAKE_CURRENT_SOURCE_DIR}/controller_directory.cc
  ${CMAKE_CURRENT_SOURCE_DIR}/controller_metrics.cc
  ${CMAKE_CURRENT_SOURCE_DIR}/controller_server.cc
  ${CMAKE_CURRENT_SOURCE_DIR}/discovery_handlers.cc
  ${CMAKE_CURRENT_SOURCE_DIR}/envelope_handler.cc
  ${CMAKE_CURRENT_SOURCE_DIR}/join_apis.cc
  ${CMAKE_CURRENT_SOURCE_DIR}/join_listener.cc
  ${CMAKE_CURRENT_SOURCE_DIR}/startup_logins.cc)

if(GNEISS_TESTS AND TARGET gneiss_raft)
  gneiss_test(controller_server_test
    SOURCES controller_apis_test.cc controller_server_test.cc
    DEPS gneiss_server_testing gneiss_engine_testing
    NEEDS gneiss gneiss_raft)
endif()
