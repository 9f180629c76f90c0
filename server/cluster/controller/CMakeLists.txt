# The metadata log: records, images, and the controller of a single node.
target_sources(gneiss_server_cold PRIVATE
  ${CMAKE_CURRENT_SOURCE_DIR}/acls_plan.cc
  ${CMAKE_CURRENT_SOURCE_DIR}/alter_configs_plan.cc
  ${CMAKE_CURRENT_SOURCE_DIR}/broker_protections.cc
  ${CMAKE_CURRENT_SOURCE_DIR}/client_quotas_plan.cc
  ${CMAKE_CURRENT_SOURCE_DIR}/controller.cc
  ${CMAKE_CURRENT_SOURCE_DIR}/create_partitions_plan.cc
  ${CMAKE_CURRENT_SOURCE_DIR}/create_topics_plan.cc
  ${CMAKE_CURRENT_SOURCE_DIR}/delegation_tokens_plan.cc
  ${CMAKE_CURRENT_SOURCE_DIR}/delete_topics_plan.cc
  ${CMAKE_CURRENT_SOURCE_DIR}/deleted_names.cc
  ${CMAKE_CURRENT_SOURCE_DIR}/elections.cc
  ${CMAKE_CURRENT_SOURCE_DIR}/internal_topics.cc
  ${CMAKE_CURRENT_SOURCE_DIR}/join_state.cc
  ${CMAKE_CURRENT_SOURCE_DIR}/leader_epoch.cc
  ${CMAKE_CURRENT_SOURCE_DIR}/link_configs.cc
  ${CMAKE_CURRENT_SOURCE_DIR}/local_controller.cc
  ${CMAKE_CURRENT_SOURCE_DIR}/log_replay.cc
  ${CMAKE_CURRENT_SOURCE_DIR}/metadata_snapshots.cc
  ${CMAKE_CURRENT_SOURCE_DIR}/min_isr_plan.cc
  ${CMAKE_CURRENT_SOURCE_DIR}/plan.cc
  ${CMAKE_CURRENT_SOURCE_DIR}/retention_plan.cc
  ${CMAKE_CURRENT_SOURCE_DIR}/producer_id_allocator.cc
  ${CMAKE_CURRENT_SOURCE_DIR}/quorum_view.cc
  ${CMAKE_CURRENT_SOURCE_DIR}/reassignments.cc
  ${CMAKE_CURRENT_SOURCE_DIR}/registration.cc
  ${CMAKE_CURRENT_SOURCE_DIR}/replica_placement.cc
  ${CMAKE_CURRENT_SOURCE_DIR}/refused_answers.cc
  ${CMAKE_CURRENT_SOURCE_DIR}/scram_credentials_plan.cc
  ${CMAKE_CURRENT_SOURCE_DIR}/snapshot_records.cc
  ${CMAKE_CURRENT_SOURCE_DIR}/standalone_responses.cc
  ${CMAKE_CURRENT_SOURCE_DIR}/tiering_plan.cc
  ${CMAKE_CURRENT_SOURCE_DIR}/undo_source.cc
  ${CMAKE_CURRENT_SOURCE_DIR}/topic_clone.cc
  ${CMAKE_CURRENT_SOURCE_DIR}/topic_name.cc
  ${CMAKE_CURRENT_SOURCE_DIR}/update_features_plan.cc)

gneiss_test(metadata_test
  SOURCES alter_configs_plan_test.cc broker_protections_test.cc client_quotas_plan_test.cc
          deleted_names_test.cc join_state_test.cc leader_epoch_test.cc local_controller_test.cc
          metadata_snapshots_test.cc producer_id_allocator_test.cc topic_name_test.cc
          topic_plans_test.cc
  DEPS gneiss_server)

add_subdirectory(replication)
