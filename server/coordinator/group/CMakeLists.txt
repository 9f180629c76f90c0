# The group coordinator. Its cores are pure and link neither the engine nor Asio.
gneiss_library(gneiss_groups PART_OF gneiss_state_machines
  SOURCES
    common/group_backlog.cc
    assignor/assignor.cc assignor/load_balancer.cc assignor/partition_owners.cc
    assignor/range_assignor.cc assignor/subscriptions.cc assignor/uniform_assignor.cc
    classic/group_join.cc classic/group_membership.cc classic/group_rebalance.cc
    classic/classic_group.cc classic/group_timers.cc
    consumer/consumer_group_classic.cc consumer/consumer_group_members.cc
    consumer/consumer_group_regex.cc consumer/consumer_group.cc
    consumer/consumer_group_target.cc consumer/consumer_group_writes.cc
    consumer/group_subscriptions.cc consumer/member_reconciliation.cc consumer/regex_resolution.cc
    offsets/offset_store.cc offsets/upstream_group.cc
    protocol/consumer_protocol.cc
    records/consumer_group_records.cc records/group_records.cc records/group_replay.cc
  DEPS gneiss_java_string gneiss_state_memory gneiss_messages gneiss_frame gneiss_records gneiss_base)
# A library of its own, since the tools use it too.
gneiss_library(gneiss_topic_pattern PART_OF gneiss_state_machines
  SOURCES protocol/topic_pattern.cc DEPS gneiss_base ${GNEISS_RE2})
target_link_libraries(gneiss_groups INTERFACE gneiss_topic_pattern)
target_link_libraries(gneiss_server PUBLIC gneiss_groups)

gneiss_library(gneiss_streams_groups PART_OF gneiss_state_machines
  SOURCES
    streams/sticky_task_assignor.cc streams/streams_group.cc streams/streams_group_checks.cc
    streams/streams_group_records.cc streams/streams_group_target.cc streams/streams_group_views.cc
    streams/streams_members.cc streams/streams_topology.cc
  DEPS gneiss_groups gneiss_common)
target_link_libraries(gneiss_server PUBLIC gneiss_streams_groups)

gneiss_library(gneiss_share_groups PART_OF gneiss_state_machines
  SOURCES
    share/share_assignor.cc share/share_group.cc share/share_group_records.cc
    share/share_state_partitions.cc
  DEPS gneiss_groups)
target_link_libraries(gneiss_server PUBLIC gneiss_share_groups)

# The shells: storage, timers, metadata.
target_sources(gneiss_server_cold PRIVATE
  ${CMAKE_CURRENT_SOURCE_DIR}/classic/classic_group_type.cc
  ${CMAKE_CURRENT_SOURCE_DIR}/common/group_journal.cc
  ${CMAKE_CURRENT_SOURCE_DIR}/common/group_memory.cc
  ${CMAKE_CURRENT_SOURCE_DIR}/common/group_offsets.cc
  ${CMAKE_CURRENT_SOURCE_DIR}/common/group_table.cc
  ${CMAKE_CURRENT_SOURCE_DIR}/common/group_writer.cc
  ${CMAKE_CURRENT_SOURCE_DIR}/common/rebalance_log.cc
  ${CMAKE_CURRENT_SOURCE_DIR}/protocol/group_activity.cc
  ${CMAKE_CURRENT_SOURCE_DIR}/consumer/consumer_group_type.cc
  ${CMAKE_CURRENT_SOURCE_DIR}/consumer/group_migration.cc
  ${CMAKE_CURRENT_SOURCE_DIR}/share/share_group_type.cc
  ${CMAKE_CURRENT_SOURCE_DIR}/streams/streams_group_type.cc
  ${CMAKE_CURRENT_SOURCE_DIR}/group_coordinator.cc
  ${CMAKE_CURRENT_SOURCE_DIR}/group_shard.cc
  ${CMAKE_CURRENT_SOURCE_DIR}/image_topics.cc)

gneiss_test(classic_group_test
  SOURCES
    common/group_backlog_test.cc classic/group_join_test.cc classic/group_membership_test.cc
    classic/group_rebalance_test.cc classic/group_simulation_test.cc classic/classic_group_test.cc
    classic/group_timers_test.cc classic/static_member_test.cc offsets/offset_store_test.cc
    protocol/topic_pattern_test.cc
    records/consumer_group_records_test.cc records/group_records_test.cc
  DEPS gneiss_groups)

gneiss_test(consumer_group_test
  SOURCES
    consumer/consumer_group_classic_test.cc consumer/consumer_group_simulation_test.cc
    consumer/consumer_group_test.cc consumer/group_subscriptions_test.cc
    consumer/mixed_group_simulation_test.cc testing/consumer_group_watch.cc
    testing/simulated_consumer.cc
  DEPS gneiss_groups)

gneiss_test(streams_group_test
  SOURCES
    streams/streams_group_simulation_test.cc streams/streams_group_test.cc
    streams/streams_topology_test.cc
  DEPS gneiss_streams_groups)

gneiss_test(assignor_test SOURCES assignor/assignor_test.cc DEPS gneiss_groups)

gneiss_test(group_shard_test
  SOURCES group_shard_consumer_test.cc group_shard_simulation_test.cc group_shard_test.cc
          group_shard_transactions_test.cc group_shard_writes_test.cc common/group_type_test.cc
          group_shard_upstream_test.cc group_shard_streams_test.cc
  DEPS gneiss_server)

gneiss_test(share_group_test
  SOURCES share/share_assignor_test.cc share/share_group_simulation_test.cc share/share_group_test.cc
  DEPS gneiss_server)

gneiss_test(group_coordinator_test
  SOURCES group_coordinator_test.cc
  DEPS gneiss_server_testing)
