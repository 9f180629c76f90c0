# The controller of a Raft quorum: the replicated state machine, and the active controller.
target_sources(gneiss_server_cold PRIVATE
  ${CMAKE_CURRENT_SOURCE_DIR}/broker_probes.cc
  ${CMAKE_CURRENT_SOURCE_DIR}/broker_sessions.cc
  ${CMAKE_CURRENT_SOURCE_DIR}/controller_core.cc
  ${CMAKE_CURRENT_SOURCE_DIR}/controller_registrar.cc
  ${CMAKE_CURRENT_SOURCE_DIR}/controller_term.cc
  ${CMAKE_CURRENT_SOURCE_DIR}/log_end_reports.cc
  ${CMAKE_CURRENT_SOURCE_DIR}/metadata_writer.cc
  ${CMAKE_CURRENT_SOURCE_DIR}/quorum_controller.cc)

if(TARGET gneiss_raft)
  gneiss_test(quorum_controller_test
    SOURCES controller_core_test.cc quorum_simulation_test.cc
    DEPS gneiss_raft_testing gneiss_server_testing)
endif()
