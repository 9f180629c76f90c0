# SPDX-License-Identifier: Apache-2.0
# Kafka's command line tools, in a program of their own: the broker neither loads nor waits for
# their libraries.

gneiss_library(gneiss_kafka_tools COLD
  SOURCES
    acl_calls.cc acls.cc broker_api_versions.cc client_config.cc
    client_keys.cc client_settings.cc metadata_client.cc
    cluster.cc cluster_calls.cc
    config_calls.cc configs.cc configs_options.cc configs_quotas.cc
    consumer_groups.cc
    consumer_groups_describe.cc consumer_groups_offsets.cc connector.cc delete_records.cc
    delimiter.cc metrics_table.cc
    failure.cc feature_levels.cc features.cc files.cc get_offsets.cc group_calls.cc groups.cc
    input_lines.cc java_pattern.cc json_file.cc kafka_apis.cc leader_election.cc line_reader.cc log_dirs.cc
    metadata_quorum.cc name_filter.cc new_voter.cc offsets_file.cc options.cc
    reassign_partitions.cc reassignment_actions.cc reassignment_calls.cc reassignment_file.cc
    reassignment_throttles.cc reset_plan.cc
    stop_signal.cc storage.cc subcommands.cc table.cc text.cc time_text.cc topic_calls.cc
    topics.cc topics_describe.cc transaction_calls.cc transactions.cc
    dead_letters.cc group_command.cc record_calls.cc share_groups.cc streams_groups.cc
    streams_application_reset.cc streams_groups_describe.cc typed_groups.cc
  DEPS gneiss_groups gneiss_client_cold gneiss_credentials gneiss_properties gneiss_topic_pattern gneiss_json
       gneiss_records gneiss_http_client gneiss_metadata_records)
set_source_files_properties(text.cc PROPERTIES
  COMPILE_DEFINITIONS GNEISS_VERSION="${PROJECT_VERSION}")

gneiss_library(gneiss_cluster_tool COLD
  SOURCES
    cluster_health.cc cluster_moves.cc cluster_state.cc cluster_status.cc cluster_tool.cc cordon.cc
    move_throttle.cc replica_balancer.cc replica_layout.cc replica_mover.cc replica_plans.cc
    controller_log.cc cluster_refetch.cc cluster_verify.cc move_guard.cc replica_comparison.cc
    replica_verifier.cc backup_calls.cc backup_tool.cc backup_undo.cc backup_replace.cc
    cluster_migration.cc
    migration_plan.cc
  DEPS gneiss_kafka_tools gneiss_backup_report gneiss_cluster_state)
gneiss_test(cluster_tool_test SOURCES cluster_health_test.cc migration_plan_test.cc
  replica_plans_test.cc
  DEPS gneiss_cluster_tool)
gneiss_test(replica_comparison_test SOURCES replica_comparison_test.cc
  DEPS gneiss_cluster_tool gneiss_replica_check gneiss_engine_testing)

gneiss_library(gneiss_consumer_tools COLD
  SOURCES
    consumer/assignors.cc consumer/classic_member.cc consumer/consumer_protocol_member.cc
    consumer/coordinator_client.cc consumer/coordinator_formatters.cc consumer/date_format.cc
    consumer/embedded_protocol.cc consumer/group_member.cc consumer/metadata_updater.cc
    consumer/console_consumer.cc consumer/legacy_message.cc consumer/list_deserializer.cc
    consumer/mirror_formatters.cc consumer/console_command.cc consumer/console_share_consumer.cc
    consumer/share_consumer.cc consumer/export.cc consumer/export_decoding.cc
  DEPS gneiss_consumer_fetch gneiss_kafka_tools gneiss_registry_serde gneiss_seed_format)
gneiss_library(gneiss_consumer_fetch
  SOURCES
    consumer/completed_fetch.cc consumer/consumer.cc consumer/consumer_state.cc
    consumer/deserializer.cc consumer/fetcher.cc consumer/formatter.cc consumer/record_output.cc
    consumer/consumer_perf.cc
  DEPS gneiss_consumer_tools)

gneiss_library(gneiss_producer_tools
  SOURCES
    producer/console_producer.cc producer/partitioner.cc producer/perf_options.cc
    producer/perf_stats.cc producer/produce_errors.cc producer/producer.cc
    producer/producer_batch.cc producer/producer_config.cc producer/producer_performance.cc
    producer/record_accumulator.cc producer/sender.cc producer/transaction_client.cc
  DEPS gneiss_kafka_tools)
gneiss_test(producer_tools_test SOURCES producer/producer_test.cc DEPS gneiss_producer_tools)

add_executable(gneiss-tools main.cc tool_scripts.cc)
target_link_libraries(gneiss-tools PRIVATE
  gneiss_cluster_tool gneiss_consumer_tools gneiss_producer_tools)
gneiss_use_headers(gneiss-tools libraries "")

gneiss_test(tools_test
  SOURCES admin_input_test.cc client_config_test.cc
          options_test.cc reassignment_test.cc storage_test.cc streams_groups_test.cc
          text_forms_test.cc cluster_test.cc
  DEPS gneiss_consumer_tools gneiss_producer_tools gneiss_server_testing)
gneiss_test(tools_consumer_test SOURCES consumer/consumer_test.cc DEPS gneiss_consumer_tools)
