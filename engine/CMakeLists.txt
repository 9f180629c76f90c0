# Durable partitions on RocksDB. Nothing else in the project sees RocksDB's headers.

# Replacements for functions of RocksDB. They act on the whole process, so only our own executables
# get them, and as object files (rocks/rocksdb_crc32c.cc says why).
add_library(gneiss_rocksdb_crc32c OBJECT rocks/rocksdb_file_locks.cc rocks/rocksdb_crc32c.cc
  rocks/rocksdb_memtable_switch.cc)
target_link_libraries(gneiss_rocksdb_crc32c PUBLIC gneiss_base)

# What runs for each batch or record, or for each partition at startup.
gneiss_library(gneiss_engine
  SOURCES
    api/aborted_in_view.cc
    api/batch_list.cc api/commit_burst.cc api/headroom_policy.cc api/log_gaps.cc
    api/partition_log.cc api/shipped_batches.cc base/rocks_status.cc cleaner/cleaning_judge.cc
    base/key_hash.cc cleaner/key_map.cc cleaner/transaction_scan.cc database/batch_cursor.cc
    database/direct_reader.cc database/partition_reader.cc database/table_list.cc
    files/data_blocks.cc files/disk_faults.cc files/file_mapping.cc files/log_frame.cc
    files/mapped_table.cc files/passing_errors.cc files/rocks_file_system.cc files/sst_format.cc
    files/table_mappings.cc files/write_timer.cc format/format.cc log/attention_list.cc
    log/joint_write.cc log/log_size.cc log/partition_appends.cc log/partition_producers.cc
    log/partition_roles.cc log/partition_tier.cc log/producer_history.cc log/read_failures.cc
    log/partition_commits.cc log/replica_log.cc
    log/replica_waits.cc log/rocks_partition_log.cc log/watermark_watchers.cc
    rocks/batch_properties.cc rocks/log_filter.cc rocks/time_marks.cc segment/segment.cc
    segment/segment_index.cc segment/segment_list.cc segment/segment_reads.cc
    segment/segment_scan.cc state/arrival_times.cc
    state/holes.cc state/leader_epochs.cc state/partition_state.cc
    state/pending_transactions.cc state/producer_cache.cc state/producer_state.cc
    state/stored_producers.cc state/transaction_index.cc store/busy_limit.cc store/committer.cc
    store/disk_guard.cc store/group_batch.cc store/memory_wait.cc store/memtable_memory.cc
    store/segment_indexer.cc store/segment_sealer.cc store/segment_writes.cc store/store.cc
    store/store_counters.cc files/compressed_blocks.cc rocks/compressed_output.cc
    segment/journal.cc segment/journal_file.cc segment/journal_replay.cc segment/segment_journal.cc
    segment/segment_directory.cc segment/segment_restore.cc
    store/segment_recovery.cc log/log_recovery.cc store/store_families.cc stores/store_set.cc
    metadata/log_end_writer.cc metadata/stored_clock.cc rocks_engine.cc
    key_index/committed_scan.cc key_index/index_write.cc key_index/key_conditions.cc
    key_index/key_store.cc key_index/key_timers.cc log/partition_keys.cc state/key_tail.cc
    key_index/key_entries.cc files/cached_reads.cc rocks/rocksdb_options_file.cc
  DEPS gneiss_records gneiss_base glog::glog RocksDB::rocksdb-shared zstd::zstd)
target_sources(gneiss_engine INTERFACE
  $<$<STREQUAL:$<TARGET_PROPERTY:TYPE>,EXECUTABLE>:$<TARGET_OBJECTS:gneiss_rocksdb_crc32c>>)

# Repair, maintenance and tiered storage. The two libraries need each other.
gneiss_library(gneiss_engine_cold COLD
  SOURCES
    base/sync_directory.cc cleaner/cleanable_range.cc cleaner/cleaner_pool.cc cleaner/log_cleaner.cc
    cleaner/throttle.cc clone/partition_cloner.cc database/database.cc database/file_cut.cc
    database/flush_gate.cc database/full_disk.cc database/left_files.cc database/log_check.cc
    database/during_compaction.cc database/merge_failures.cc database/reduce_levels.cc files/current_file.cc
    files/foreign_changes.cc
    files/failed_sync.cc files/keep_damaged.cc files/manifest_scan.cc files/small_files.cc
    files/store_directories.cc files/synced_sizes.cc format/damage_format.cc
    files/unreadable_table.cc files/wal_scan.cc format/metadata_format.cc
    housekeeping/file_check.cc housekeeping/file_rewrite.cc housekeeping/housekeeper.cc
    housekeeping/housekeepers.cc
    housekeeping/log_files.cc housekeeping/merge_plan.cc housekeeping/partition_housekeeper.cc
    housekeeping/retention_plan.cc key_index/key_lookups.cc
    key_index/bulk_load.cc
    key_index/rocks_key_index.cc log/earlier_epochs.cc log/inherited_producers.cc log/in_doubt.cc
    log/state_rebuild.cc log/partition_truncation.cc
    log/partition_upkeep.cc log/time_lookup.cc log/truncation.cc
    metadata/move_table.cc metadata/placement_table.cc metadata/rocks_metadata_log.cc
    move/copy_check.cc move/log_move.cc move/partition_copy.cc move/partition_mover.cc
    quorum/rocks_quorum_store.cc rebind/rebind.cc refetch/batch_source.cc refetch/file_refetch.cc
    repair/cut_manifest.cc repair/metadata_salvage.cc
    repair/repair.cc repair/store_salvage.cc repair/store_salvage_report.cc
    repair/store_salvage_segments.cc repair/table_scan.cc repair/wal_cuts.cc rocks/rocks_logger.cc
    rocks/options_text.cc rocks/rocksdb_releases.cc
    rocks/rocks_options.cc
    segment/segment_rewrite.cc set_aside/entry_directory.cc set_aside/entry_reader.cc
    snapshot/database_cut.cc snapshot/directory_copy.cc snapshot/engine_snapshot.cc
    snapshot/missing_stores.cc
    snapshot/file_transfer.cc snapshot/staged_directory.cc
    store/family_maker.cc store/pending_clones.cc
    store/store_set_aside.cc store/store_shutdown.cc store/store_stats.cc stores/data_directory.cc
    stores/descriptors.cc stores/directory_repair.cc
    stores/offline_flush.cc store/store_left_segments.cc stores/found_data.cc stores/membership.cc
    stores/write_ahead_logs.cc tier/adoption.cc tier/bucket_format.cc tier/bucket_owner.cc
    tier/bucket_restore.cc tier/catalog_writer.cc tier/directory_store.cc tier/download_cache.cc
    tier/object_format.cc tier/partition_bucket.cc tier/partition_uploader.cc tier/remote_reader.cc
    tier/tier_scheduler.cc tier/tiered_partition.cc tier/upload_backlog.cc
    tier/unstable_objects.cc
    tier/backup_download.cc tier/broker_reports.cc tier/deletion_notes.cc tier/manifest_check.cc
    tier/partition_requests.cc tier/partition_tasks.cc tier/pending_producers.cc
    verify/verification.cc housekeeping/file_compressor.cc
    files/device_file.cc housekeeping/device_check.cc device_scan.cc
  DEPS gneiss_engine)
target_link_libraries(gneiss_engine PUBLIC gneiss_engine_cold)
set_target_properties(gneiss_engine PROPERTIES LINK_INTERFACE_MULTIPLICITY 3)  # for GNU ld
gneiss_unity_groups(gneiss_engine_cold)  # one unity file, though it has over 100 sources

add_subdirectory(plugin)

if(NOT GNEISS_TESTS)
  return()
endif()

gneiss_library(gneiss_engine_testing COLD
  SOURCES
    testing/batches.cc testing/cleaner_fixture.cc testing/disk_scheduler.cc
    testing/fault_file_system.cc testing/log_fixture.cc testing/model_log.cc
    testing/model_run.cc testing/model_traffic.cc testing/quota_file_system.cc testing/temp_dir.cc
  DEPS gneiss_engine GTest::gtest)

# Eviction of producers has to meet crashes, truncation, moves and compaction.
set(eviction GNEISS_TINY_PRODUCER_CACHE=1)

gneiss_test(engine_test SLOW
  SOURCES
    engine_test.cc model_test.cc stored_bytes_test.cc
    api/aborted_in_view_test.cc
    api/shipped_batches_test.cc base/rocks_status_test.cc base/sync_directory_test.cc
    clone/clone_test.cc
    files/write_timer_test.cc format/format_test.cc
    housekeeping/housekeeper_test.cc housekeeping/merge_plan_test.cc
    housekeeping/retention_plan_test.cc
    log/joint_write_test.cc log/log_size_test.cc log/partition_log_test.cc log/time_lookup_test.cc
    log/watermark_watchers_test.cc
    metadata/metadata_log_test.cc metadata/placement_table_test.cc
    rebind/rebind_test.cc
    rocks/log_filter_test.cc rocks/rocksdb_assumption_test.cc rocks/rocksdb_crc32c_test.cc
    rocks/time_marks_test.cc
    snapshot/snapshot_test.cc
    state/arrival_times_test.cc
    state/leader_epochs_test.cc state/partition_state_test.cc state/pending_transactions_test.cc
    state/producer_state_test.cc state/transaction_index_test.cc
    store/committer_test.cc store/disk_guard_test.cc store/family_maker_test.cc
    stores/membership_test.cc
    stores/found_data_test.cc stores/store_set_test.cc log/partition_roles_test.cc
  DEPS gneiss_engine_testing
  ENVIRONMENT ${eviction})

gneiss_test(engine_memory_test
  SOURCES
    rocks/rocks_options_test.cc rocks/rocksdb_file_locks_test.cc
    store/busy_limit_test.cc store/memtable_memory_test.cc
  DEPS gneiss_engine_testing)

gneiss_test(engine_segment_test
  SOURCES
    files/sst_format_test.cc segment/segment_faults_test.cc segment/segment_order_test.cc
    segment/segment_races_test.cc segment/segment_return_test.cc segment/segment_test.cc
    stores/offline_flush_test.cc segment/steady_rate_test.cc segment/steady_segments_test.cc
    segment/segmented_log_test.cc segment/segment_shutdown_test.cc segment/segment_index_test.cc
    segment/segment_journal_test.cc segment/journal_file_test.cc segment/shared_journal_test.cc
    store/committer_pipeline_test.cc
  DEPS gneiss_engine_testing)

gneiss_test(engine_pipeline_test SOURCES store/pipeline_simulation_test.cc DEPS gneiss_engine_testing)
# The release check runs the mutations themselves.
add_test(NAME pipeline_mutations_apply
  COMMAND ${Python3_EXECUTABLE} ${PROJECT_SOURCE_DIR}/cmake/mutations.py --check
          ${CMAKE_CURRENT_SOURCE_DIR}/testing/mutations.toml)

gneiss_test(engine_full_disk_test
  SOURCES
    database/full_disk_test.cc segment/full_disk_segment_test.cc snapshot/snapshot_races_test.cc
    stores/descriptors_test.cc stores/full_at_start_test.cc database/database_files_test.cc
    database/flush_gate_test.cc
  DEPS gneiss_engine_testing)

gneiss_test(engine_cut_test SLOW
  SOURCES
    deadlines_test.cc log/damaged_copy_test.cc log/follower_state_test.cc log/truncation_test.cc
    set_aside/set_aside_test.cc store/store_families_test.cc stores/lost_directory_test.cc
    state/producer_cache_test.cc log/replica_marks_test.cc
  DEPS gneiss_engine_testing)

gneiss_test(engine_tier_test
  SOURCES tier/adoption_test.cc tier/bucket_owner_test.cc tier/bucket_restore_test.cc
          tier/download_cache_test.cc tier/remote_reader_test.cc tier/tiered_partition_test.cc
          tier/partition_requests_test.cc tier/undo_test.cc
  DEPS gneiss_engine_testing)

gneiss_test(engine_read_test SOURCES database/direct_reader_test.cc DEPS gneiss_engine_testing)

gneiss_test(engine_quorum_test SOURCES quorum/quorum_store_test.cc DEPS gneiss_engine_testing)

gneiss_test(engine_move_test SOURCES move/partition_mover_test.cc DEPS gneiss_engine_testing)

gneiss_test(engine_unreadable_test
  SOURCES
    damaged_block_test.cc damaged_footer_test.cc clone/clone_races_test.cc
    database/unreadable_file_test.cc move/unreadable_source_test.cc
  DEPS gneiss_engine_testing)

# What moves, copies and deletes data once more, over partitions that have segments at times. Left
# out are tests that look for memtables, count files or write to RocksDB themselves.
string(JOIN ":" segmented_engine_tests
  CloneTest.* SnapshotTest.* DiskGuardTest.* PartitionLogTest.* TimeLookupTest.*
  -CloneTest.CutWithinAFileItKeepsAndFindsWhatIsAppendedThere
  PartitionLogTest.ALogWithoutItsFirstBatchesStartsWhereTheyEnd)
gneiss_test_variant(engine_segmented_test OF engine_test
  FILTER ${segmented_engine_tests} ENVIRONMENT GNEISS_SEGMENTS=1)
gneiss_test_variant(engine_segmented_move_test OF engine_move_test
  ENVIRONMENT GNEISS_SEGMENTS=1 ${eviction})

gneiss_test(engine_cleaner_test
  SOURCES
    cleaner/cleanable_range_test.cc cleaner/cleaner_random_test.cc cleaner/cleaner_retention_test.cc
    cleaner/cleaning_judge_test.cc
    cleaner/formerly_compacted_test.cc log/linked_log_test.cc
    cleaner/key_map_test.cc
    cleaner/log_cleaner_test.cc cleaner/segmented_cleaner_test.cc
    cleaner/cut_log_cleaner_test.cc cleaner/replica_cleaner_test.cc
    key_index/key_conditions_test.cc key_index/key_history_test.cc key_index/key_timers_test.cc
    key_index/key_index_test.cc housekeeping/file_compressor_test.cc
  DEPS gneiss_engine_testing)

# The same over segments. Left out are tests that count files, or need a batch to stay in memory.
string(JOIN ":" segmented_cleaner_tests
  *Cleaner* -LogCleanerTest.FilesInWhichNothingChangesAreNotWrittenAgain
  LogCleanerTest.WhatHasBeenInMemoryForSegmentMsIsFlushedAndCleaned
  LogCleanerTest.WhatIsInMemoryOnlyCountsAsTheActiveSegment)
gneiss_test_variant(engine_segmented_cleaner_test OF engine_cleaner_test
  FILTER ${segmented_cleaner_tests} ENVIRONMENT GNEISS_SEGMENTS=1 ${eviction})

# Killing needs a process of its own to kill.
gneiss_test_program(crash_writer SOURCES testing/crash_writer.cc DEPS gneiss_engine_testing)
gneiss_test_program(transaction_writer
  SOURCES testing/transaction_writer.cc
  DEPS gneiss_engine_testing)
gneiss_test(engine_crash_test
  SOURCES crash_test.cc transaction_crash_test.cc
  DEPS gneiss_engine_testing
  DEFINITIONS GNEISS_CRASH_WRITER="$<TARGET_FILE:crash_writer>"
              GNEISS_TRANSACTION_WRITER="$<TARGET_FILE:transaction_writer>"
  NEEDS crash_writer transaction_writer
  ENVIRONMENT ${eviction})

# A program that dies at the fault points (base/fault_point.h).
gneiss_test_program(fault_scenario
  SOURCES
    testing/batches.cc testing/fault_points.cc testing/fault_scenario.cc testing/fault_topics.cc
    testing/killing_file_system.cc
  DEPS gneiss_engine)
gneiss_test(engine_fault_injection_test
  SOURCES fault_injection_test.cc testing/fault_topics.cc
  DEPS gneiss_engine_testing
  DEFINITIONS GNEISS_FAULT_SCENARIO="$<TARGET_FILE:fault_scenario>"
  NEEDS fault_scenario)
gneiss_long_test(engine_fault_injection_test 60)
gneiss_test(engine_damage_test
  SOURCES
    repair/foreign_changes_test.cc
    database/left_files_test.cc database/unreadable_pages_test.cc housekeeping/damaged_files_test.cc
    segment/damaged_segments_test.cc
  DEPS gneiss_engine_testing)
gneiss_test(engine_recovery_test
  SOURCES log/log_recovery_test.cc store/damaged_output_test.cc stores/directory_repair_test.cc
  DEPS gneiss_engine_testing)
gneiss_test(engine_refetch_test SOURCES refetch/file_refetch_test.cc DEPS gneiss_engine_testing)
gneiss_test(engine_repair_test SOURCES repair/repair_test.cc DEPS gneiss_engine_testing)
gneiss_test(engine_power_cut_test
  SOURCES epochs_after_power_cut_test.cc power_cut_test.cc
  DEPS gneiss_engine_testing)

gneiss_test_variant(engine_cold_cut_test OF engine_cut_test FILTER *NeverHadMore* ENVIRONMENT ${eviction})

gneiss_fuzzer(fuzz_log_model
  SOURCES fuzz/fuzz_log_model.cc
  CORPUS ${CMAKE_CURRENT_SOURCE_DIR}/fuzz/corpus/fuzz_log_model
  RUNS 30
  DEPS gneiss_engine_testing)

gneiss_fuzzer(fuzz_bucket_objects
  SOURCES fuzz/fuzz_bucket_objects.cc
  CORPUS ${CMAKE_CURRENT_SOURCE_DIR}/fuzz/corpus/fuzz_bucket_objects
  RUNS 5000
  DEPS gneiss_engine)
