# One pair of files per API; handlers.h is the list of them.
target_sources(gneiss_server PRIVATE
  ${CMAKE_CURRENT_SOURCE_DIR}/fetch.cc
  ${CMAKE_CURRENT_SOURCE_DIR}/fetch_upstream.cc
  ${CMAKE_CURRENT_SOURCE_DIR}/fetch_write_batches.cc
  ${CMAKE_CURRENT_SOURCE_DIR}/record_path.cc
  ${CMAKE_CURRENT_SOURCE_DIR}/produce.cc
  ${CMAKE_CURRENT_SOURCE_DIR}/produce_answer.cc
  ${CMAKE_CURRENT_SOURCE_DIR}/produce_schema_ids.cc
  ${CMAKE_CURRENT_SOURCE_DIR}/produce_conditions.cc
  ${CMAKE_CURRENT_SOURCE_DIR}/produce_transaction.cc
  ${CMAKE_CURRENT_SOURCE_DIR}/produce_upstream.cc
  ${CMAKE_CURRENT_SOURCE_DIR}/common/replica_wait.cc
  ${CMAKE_CURRENT_SOURCE_DIR}/common/late_request.cc
  ${CMAKE_CURRENT_SOURCE_DIR}/common/transaction_entry.cc)
target_sources(gneiss_server_cold PRIVATE
  ${CMAKE_CURRENT_SOURCE_DIR}/add_offsets_to_txn.cc
  ${CMAKE_CURRENT_SOURCE_DIR}/add_partitions_to_txn.cc
  ${CMAKE_CURRENT_SOURCE_DIR}/common/share_request.cc
  ${CMAKE_CURRENT_SOURCE_DIR}/end_txn.cc
  ${CMAKE_CURRENT_SOURCE_DIR}/list_offsets.cc
  ${CMAKE_CURRENT_SOURCE_DIR}/metadata.cc
  ${CMAKE_CURRENT_SOURCE_DIR}/offset_commit.cc
  ${CMAKE_CURRENT_SOURCE_DIR}/share_acknowledge.cc
  ${CMAKE_CURRENT_SOURCE_DIR}/share_fetch.cc
  ${CMAKE_CURRENT_SOURCE_DIR}/share_group_state.cc
  ${CMAKE_CURRENT_SOURCE_DIR}/txn_offset_commit.cc
  ${CMAKE_CURRENT_SOURCE_DIR}/write_txn_markers.cc
  ${CMAKE_CURRENT_SOURCE_DIR}/consumer_group_heartbeat.cc
  ${CMAKE_CURRENT_SOURCE_DIR}/heartbeat.cc
  ${CMAKE_CURRENT_SOURCE_DIR}/init_producer_id.cc
  ${CMAKE_CURRENT_SOURCE_DIR}/offset_fetch.cc
  ${CMAKE_CURRENT_SOURCE_DIR}/handler_table.cc
  ${CMAKE_CURRENT_SOURCE_DIR}/add_raft_voter.cc
  ${CMAKE_CURRENT_SOURCE_DIR}/alter_client_quotas.cc
  ${CMAKE_CURRENT_SOURCE_DIR}/alter_configs.cc
  ${CMAKE_CURRENT_SOURCE_DIR}/alter_partition_reassignments.cc
  ${CMAKE_CURRENT_SOURCE_DIR}/alter_replica_log_dirs.cc
  ${CMAKE_CURRENT_SOURCE_DIR}/alter_share_group_offsets.cc
  ${CMAKE_CURRENT_SOURCE_DIR}/alter_user_scram_credentials.cc
  ${CMAKE_CURRENT_SOURCE_DIR}/api_versions.cc
  ${CMAKE_CURRENT_SOURCE_DIR}/broker_envelope.cc
  ${CMAKE_CURRENT_SOURCE_DIR}/common/change_log.cc
  ${CMAKE_CURRENT_SOURCE_DIR}/common/group_events.cc
  ${CMAKE_CURRENT_SOURCE_DIR}/common/link_changes.cc
  ${CMAKE_CURRENT_SOURCE_DIR}/common/linked_creation.cc
  ${CMAKE_CURRENT_SOURCE_DIR}/common/serve_envelope.cc
  ${CMAKE_CURRENT_SOURCE_DIR}/common/stays_local.cc
  ${CMAKE_CURRENT_SOURCE_DIR}/common/upstream_lookup.cc
  ${CMAKE_CURRENT_SOURCE_DIR}/consumer_group_describe.cc
  ${CMAKE_CURRENT_SOURCE_DIR}/create_acls.cc
  ${CMAKE_CURRENT_SOURCE_DIR}/create_delegation_token.cc
  ${CMAKE_CURRENT_SOURCE_DIR}/create_partitions.cc
  ${CMAKE_CURRENT_SOURCE_DIR}/create_topics.cc
  ${CMAKE_CURRENT_SOURCE_DIR}/delete_acls.cc
  ${CMAKE_CURRENT_SOURCE_DIR}/delete_groups.cc
  ${CMAKE_CURRENT_SOURCE_DIR}/delete_records.cc
  ${CMAKE_CURRENT_SOURCE_DIR}/delete_share_group_offsets.cc
  ${CMAKE_CURRENT_SOURCE_DIR}/delete_topics.cc
  ${CMAKE_CURRENT_SOURCE_DIR}/describe_acls.cc
  ${CMAKE_CURRENT_SOURCE_DIR}/describe_client_quotas.cc
  ${CMAKE_CURRENT_SOURCE_DIR}/describe_cluster.cc
  ${CMAKE_CURRENT_SOURCE_DIR}/describe_configs.cc
  ${CMAKE_CURRENT_SOURCE_DIR}/describe_delegation_token.cc
  ${CMAKE_CURRENT_SOURCE_DIR}/describe_groups.cc
  ${CMAKE_CURRENT_SOURCE_DIR}/describe_log_dirs.cc
  ${CMAKE_CURRENT_SOURCE_DIR}/describe_producers.cc
  ${CMAKE_CURRENT_SOURCE_DIR}/describe_quorum.cc
  ${CMAKE_CURRENT_SOURCE_DIR}/describe_share_group_offsets.cc
  ${CMAKE_CURRENT_SOURCE_DIR}/describe_topic_partitions.cc
  ${CMAKE_CURRENT_SOURCE_DIR}/describe_transactions.cc
  ${CMAKE_CURRENT_SOURCE_DIR}/describe_user_scram_credentials.cc
  ${CMAKE_CURRENT_SOURCE_DIR}/elect_leaders.cc
  ${CMAKE_CURRENT_SOURCE_DIR}/expire_delegation_token.cc
  ${CMAKE_CURRENT_SOURCE_DIR}/find_coordinator.cc
  ${CMAKE_CURRENT_SOURCE_DIR}/find_key.cc
  ${CMAKE_CURRENT_SOURCE_DIR}/list_waiting_records.cc
  ${CMAKE_CURRENT_SOURCE_DIR}/read_history.cc
  ${CMAKE_CURRENT_SOURCE_DIR}/sync_schemas.cc
  ${CMAKE_CURRENT_SOURCE_DIR}/backup.cc
  ${CMAKE_CURRENT_SOURCE_DIR}/check_replica.cc
  ${CMAKE_CURRENT_SOURCE_DIR}/list_damaged_replicas.cc
  ${CMAKE_CURRENT_SOURCE_DIR}/get_telemetry_subscriptions.cc
  ${CMAKE_CURRENT_SOURCE_DIR}/incremental_alter_configs.cc
  ${CMAKE_CURRENT_SOURCE_DIR}/join_group.cc
  ${CMAKE_CURRENT_SOURCE_DIR}/leave_group.cc
  ${CMAKE_CURRENT_SOURCE_DIR}/list_config_resources.cc
  ${CMAKE_CURRENT_SOURCE_DIR}/list_groups.cc
  ${CMAKE_CURRENT_SOURCE_DIR}/list_partition_reassignments.cc
  ${CMAKE_CURRENT_SOURCE_DIR}/list_transactions.cc
  ${CMAKE_CURRENT_SOURCE_DIR}/offset_delete.cc
  ${CMAKE_CURRENT_SOURCE_DIR}/offset_fetch_upstream.cc
  ${CMAKE_CURRENT_SOURCE_DIR}/offset_for_leader_epoch.cc
  ${CMAKE_CURRENT_SOURCE_DIR}/push_telemetry.cc
  ${CMAKE_CURRENT_SOURCE_DIR}/remove_raft_voter.cc
  ${CMAKE_CURRENT_SOURCE_DIR}/renew_delegation_token.cc
  ${CMAKE_CURRENT_SOURCE_DIR}/sasl_authenticate.cc
  ${CMAKE_CURRENT_SOURCE_DIR}/sasl_handshake.cc
  ${CMAKE_CURRENT_SOURCE_DIR}/share_group_describe.cc
  ${CMAKE_CURRENT_SOURCE_DIR}/share_group_heartbeat.cc
  ${CMAKE_CURRENT_SOURCE_DIR}/streams_group_describe.cc
  ${CMAKE_CURRENT_SOURCE_DIR}/streams_group_heartbeat.cc
  ${CMAKE_CURRENT_SOURCE_DIR}/streams_group_topology_description_update.cc
  ${CMAKE_CURRENT_SOURCE_DIR}/sync_group.cc
  ${CMAKE_CURRENT_SOURCE_DIR}/unregister_broker.cc
  ${CMAKE_CURRENT_SOURCE_DIR}/unregister_controller.cc
  ${CMAKE_CURRENT_SOURCE_DIR}/update_features.cc)

gneiss_test(api_versions_test
  SOURCES api_versions_test.cc ../net/dispatch/known_brokers_test.cc
  DEPS gneiss_server_testing)

gneiss_test(config_handlers_test
  SOURCES config_handlers_test.cc listener_change_test.cc
  DEPS gneiss_server_testing)

gneiss_test(admin_handlers_test
  SOURCES alter_partition_reassignments_test.cc common/answer_bound_test.cc client_quotas_test.cc
          delegation_tokens_test.cc
          describe_quorum_test.cc elect_leaders_test.cc
          list_config_resources_test.cc quorum_members_test.cc sasl_test.cc
          scram_credentials_test.cc telemetry_test.cc
          update_features_test.cc without_security_test.cc acls_test.cc
  DEPS gneiss_server_testing gneiss_message_cases)

gneiss_test(random_requests_test
  SOURCES random_requests_test.cc
  DEPS gneiss_server_testing gneiss_message_cases)

gneiss_test(topic_handlers_test
  SOURCES alter_replica_log_dirs_test.cc clone_topic_test.cc create_partitions_test.cc create_topics_test.cc delete_topics_test.cc
          describe_cluster_test.cc describe_log_dirs_test.cc describe_topic_partitions_test.cc
          metadata_test.cc
  DEPS gneiss_server_testing)

gneiss_test(data_handlers_test
  SOURCES delete_records_test.cc describe_producers_test.cc fetch_test.cc init_producer_id_test.cc
          large_requests_test.cc leader_epochs_test.cc list_offsets_test.cc offset_for_leader_epoch_test.cc
          produce_test.cc replicas_test.cc transactional_records_test.cc write_txn_markers_test.cc
  DEPS gneiss_server_testing)

gneiss_test(group_handlers_test
  SOURCES consumer_group_describe_test.cc consumer_group_heartbeat_test.cc delete_groups_test.cc
          streams_group_heartbeat_test.cc
          describe_groups_test.cc find_coordinator_test.cc heartbeat_test.cc
          join_group_test.cc leave_group_test.cc list_groups_test.cc offset_commit_test.cc
          offset_delete_test.cc offset_fetch_test.cc sync_group_test.cc txn_offset_commit_test.cc
  DEPS gneiss_server_testing)

gneiss_test(share_fetch_test
  SOURCES share_fetch_test.cc
  DEPS gneiss_server_testing gneiss_message_cases)
gneiss_test(share_group_handlers_test
  SOURCES share_group_state_test.cc share_groups_test.cc
  DEPS gneiss_server_testing)

gneiss_test(transaction_handlers_test
  SOURCES transactions_test.cc
  DEPS gneiss_server_testing)
