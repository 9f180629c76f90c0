# The cluster's metadata as one image that nobody changes, and how records make it.
target_sources(gneiss_server PRIVATE
  ${CMAKE_CURRENT_SOURCE_DIR}/acl_table.cc
  ${CMAKE_CURRENT_SOURCE_DIR}/metadata_image.cc
  ${CMAKE_CURRENT_SOURCE_DIR}/topic_link.cc)
target_sources(gneiss_server_cold PRIVATE
  ${CMAKE_CURRENT_SOURCE_DIR}/default_replication.cc
  ${CMAKE_CURRENT_SOURCE_DIR}/lost_replicas.cc
  ${CMAKE_CURRENT_SOURCE_DIR}/metadata_fold.cc
  ${CMAKE_CURRENT_SOURCE_DIR}/metadata_recovery.cc
  ${CMAKE_CURRENT_SOURCE_DIR}/recovery_plan.cc)

# The part that the tools need too.
gneiss_library(gneiss_metadata_records PART_OF gneiss_state_machines
  SOURCES metadata_records.cc striped_placement.cc
  DEPS gneiss_messages)
target_link_libraries(gneiss_server PUBLIC gneiss_metadata_records)

gneiss_test(image_test
  SOURCES metadata_fold_test.cc metadata_records_test.cc recovery_plan_test.cc
          striped_placement_test.cc
  DEPS gneiss_server)

# Shared by the console and the tools.
gneiss_library(gneiss_cluster_state COLD SOURCES cluster_state.cc DEPS gneiss_base gneiss_messages)
target_link_libraries(gneiss_server PUBLIC gneiss_cluster_state)
