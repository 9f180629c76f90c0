# The console's routes for topics, groups and the cluster.
target_sources(gneiss_server_cold PRIVATE
  ${CMAKE_CURRENT_SOURCE_DIR}/access_resources.cc
  ${CMAKE_CURRENT_SOURCE_DIR}/cluster_reader.cc
  ${CMAKE_CURRENT_SOURCE_DIR}/cluster_resource.cc
  ${CMAKE_CURRENT_SOURCE_DIR}/config_resources.cc
  ${CMAKE_CURRENT_SOURCE_DIR}/deletions.cc
  ${CMAKE_CURRENT_SOURCE_DIR}/group_diagnosis.cc
  ${CMAKE_CURRENT_SOURCE_DIR}/group_history.cc
  ${CMAKE_CURRENT_SOURCE_DIR}/group_progress.cc
  ${CMAKE_CURRENT_SOURCE_DIR}/group_reader.cc
  ${CMAKE_CURRENT_SOURCE_DIR}/group_resources.cc
  ${CMAKE_CURRENT_SOURCE_DIR}/group_selection.cc
  ${CMAKE_CURRENT_SOURCE_DIR}/history.cc
  ${CMAKE_CURRENT_SOURCE_DIR}/listing.cc
  ${CMAKE_CURRENT_SOURCE_DIR}/offset_plan.cc
  ${CMAKE_CURRENT_SOURCE_DIR}/offset_reset.cc
  ${CMAKE_CURRENT_SOURCE_DIR}/overview.cc
  ${CMAKE_CURRENT_SOURCE_DIR}/quorum_probe.cc
  ${CMAKE_CURRENT_SOURCE_DIR}/stall_tracker.cc
  ${CMAKE_CURRENT_SOURCE_DIR}/topic_resources.cc)

gneiss_test(console_overview_test
  SOURCES group_diagnosis_test.cc history_test.cc
  DEPS gneiss_server)
