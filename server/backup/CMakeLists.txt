# `gneiss backup`: the broker's side, and the report that the tools print too.
gneiss_library(gneiss_backup_report PART_OF gneiss_client_support
  SOURCES backup_report.cc
  DEPS gneiss_messages gneiss_json)

target_sources(gneiss_server_cold PRIVATE
  ${CMAKE_CURRENT_SOURCE_DIR}/backup_jobs.cc
  ${CMAKE_CURRENT_SOURCE_DIR}/backup_responses.cc
  ${CMAKE_CURRENT_SOURCE_DIR}/backup_service.cc
  ${CMAKE_CURRENT_SOURCE_DIR}/ordered_uploads.cc
  ${CMAKE_CURRENT_SOURCE_DIR}/saved_offsets.cc
  ${CMAKE_CURRENT_SOURCE_DIR}/undo_plan.cc)
target_link_libraries(gneiss_server_cold PRIVATE gneiss_backup_report)

gneiss_test(backup_test SOURCES backup_test.cc DEPS gneiss_server gneiss_engine_testing)
