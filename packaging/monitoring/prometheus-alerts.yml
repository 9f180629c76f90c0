# SPDX-License-Identifier: Apache-2.0
# Prometheus alert rules; see docs/metrics.md. They assume one scrape job per cluster.
groups:
  - name: gneiss-process
    rules:
      # In a job with another name, a target counts as a Gneiss node for a day after its last scrape.
      - alert: GneissNodeDown
        expr: |
          up{job=~".*gneiss.*"} == 0
          or (up == 0 and on (job, instance) last_over_time(gneiss_build_info[1d]))
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: '{{ $labels.instance }} cannot be scraped'
          runbook: docs/troubleshooting.md#the-broker-does-not-start
      - alert: GneissCrashLoop
        expr: |
          changes(process_start_time_seconds[15m]) > 2
          and on (job, instance) last_over_time(gneiss_build_info[15m])
        labels: {severity: critical}
        annotations:
          summary: '{{ $labels.instance }} restarted {{ $value }} times in 15 minutes'
          runbook: docs/troubleshooting.md#the-broker-does-not-start
      - alert: GneissFileDescriptorsLow
        expr: process_open_fds / process_max_fds > 0.8 and on (job, instance) gneiss_build_info
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: '{{ $labels.instance }} uses {{ $value | humanizePercentage }} of its file descriptors'
          runbook: docs/operations.md#file-descriptors
      - alert: GneissCertificateExpiring
        expr: gneiss_certificate_expiry_timestamp_seconds - time() < 14 * 86400
        labels: {severity: warning}
        annotations:
          summary: 'The certificate of {{ $labels.listener }} on {{ $labels.instance }} has less than 14 days left'
          runbook: docs/security.md

  - name: gneiss-storage
    rules:
      - alert: GneissDiskNearlyFull
        expr: gneiss_data_dir_free_bytes / gneiss_data_dir_size_bytes < 0.1
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: '{{ $labels.directory }} on {{ $labels.instance }} has {{ $value | humanizePercentage }} free'
          runbook: docs/troubleshooting.md#it-is-slow-or-the-disk-fills-up
      - alert: GneissDiskFull
        expr: gneiss_low_on_space == 1
        labels: {severity: critical}
        annotations:
          summary: '{{ $labels.instance }} refuses appends to {{ $labels.directory }}'
          runbook: docs/troubleshooting.md#a-full-disk
      - alert: GneissLogDirectoryOffline
        expr: gneiss_data_dir_online == 0
        labels: {severity: critical}
        annotations:
          summary: '{{ $labels.directory }} on {{ $labels.instance }} is offline'
          runbook: docs/troubleshooting.md#producing-or-fetching-fails
      - alert: GneissStoreNotWritable
        expr: gneiss_store_writable == 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: 'Store {{ $labels.store }} on {{ $labels.instance }} is offline or read-only'
          runbook: docs/troubleshooting.md#producing-or-fetching-fails
      - alert: GneissTieredStorageBlocksReplicas
        expr: gneiss_remote_waiting_partitions > 0
        for: 2m
        labels: {severity: critical}
        annotations:
          summary: 'Replicas of {{ $labels.topic }} on {{ $labels.instance }} wait for the bucket'
          runbook: docs/tiered-storage.md#in-a-cluster
      - alert: GneissBackupIncomplete
        expr: gneiss_remote_lost_objects > 0
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: 'The bucket has lost records of {{ $labels.topic }}'
          runbook: docs/backup.md#check-the-backup
      - alert: GneissTieredStorageBehind
        expr: gneiss_remote_copy_lag_seconds > 6 * 3600
        labels: {severity: warning}
        annotations:
          summary: 'A restore would lose over six hours of {{ $labels.topic }}'
          runbook: docs/backup.md#back-up
      - alert: GneissTieredStorageFailing
        expr: gneiss_remote_failing_partitions > 0 or gneiss_remote_writable == 0
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: '{{ $labels.instance }} cannot upload to tiered storage, so its disk fills'
          runbook: docs/tiered-storage.md#when-the-store-fails
      - alert: GneissRecordsSetAside
        expr: gneiss_set_aside_entries > 0
        labels: {severity: warning}
        annotations:
          summary: '{{ $labels.instance }} has set records aside; restore or purge them'
          runbook: docs/set-aside.md#list-restore-and-purge
      - alert: GneissDiskHung
        expr: gneiss_hung_log_dirs > 0
        labels: {severity: critical}
        annotations:
          summary: '{{ $labels.instance }} has a disk that does not respond'
          runbook: docs/troubleshooting.md#producing-or-fetching-fails
      - alert: GneissReplicaDamaged
        expr: gneiss_damaged_replicas > 0
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: '{{ $labels.instance }} cannot repair {{ $value }} damaged replicas'
          runbook: docs/troubleshooting.md#damaged-replicas
      - alert: GneissReplicaRepaired
        expr: gneiss_replica_repairs_total > 0 unless gneiss_replica_repairs_total == gneiss_replica_repairs_total offset 1h
        labels: {severity: warning}
        annotations:
          summary: '{{ $labels.instance }} has repaired damaged records; check its disks'
          runbook: docs/troubleshooting.md#damaged-replicas
      - alert: GneissRecordsLost
        expr: gneiss_records_lost_total > 0
        labels: {severity: critical}
        annotations:
          summary: '{{ $labels.instance }} found {{ $value }} records missing at startup'
          runbook: docs/troubleshooting.md#after-a-power-cut
      # A series appears with its first error, which increase() alone misses.
      - alert: GneissStorageErrors
        expr: |
          increase(gneiss_request_errors_total{error=~"KAFKA_STORAGE_ERROR|CORRUPT_MESSAGE|UNKNOWN_SERVER_ERROR"}[5m]) > 0
          or (gneiss_request_errors_total{error=~"KAFKA_STORAGE_ERROR|CORRUPT_MESSAGE|UNKNOWN_SERVER_ERROR"}
              unless gneiss_request_errors_total offset 5m)
        labels: {severity: warning}
        annotations:
          summary: '{{ $labels.instance }} answers {{ $labels.api }} with {{ $labels.error }}'
          runbook: docs/troubleshooting.md#producing-or-fetching-fails
      - alert: GneissWriteStalls
        expr: increase(gneiss_store_write_stalls_total[10m]) > 10 or gneiss_store_writes_stopped == 1
        for: 2m
        labels: {severity: warning}
        annotations:
          summary: 'RocksDB stalls writes to store {{ $labels.store }} on {{ $labels.instance }}'
          runbook: docs/troubleshooting.md#it-is-slow-or-the-disk-fills-up
      - alert: GneissUncleanablePartitions
        expr: gneiss_cleaner_uncleanable_partitions > 0
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: 'Log compaction fails for {{ $value }} partitions on {{ $labels.instance }}'
          runbook: docs/troubleshooting.md#it-is-slow-or-the-disk-fills-up

  - name: gneiss-clients
    rules:
      - alert: GneissQueueWaitHigh
        expr: gneiss_queue_oldest_wait_seconds > 1 or gneiss_queue_disk_stall_seconds > 5
        for: 2m
        labels: {severity: warning}
        annotations:
          summary: 'work on {{ $labels.instance }} waits in the queue {{ $labels.queue }} {{ $labels.owner }}'
          runbook: docs/troubleshooting.md#work-waits-in-a-queue
      - alert: GneissProduceLatencyHigh
        expr: histogram_quantile(0.99, rate(gneiss_request_duration_seconds_bucket{api="Produce"}[5m])) > 1
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: 'p99 produce latency on {{ $labels.instance }} is {{ $value | humanizeDuration }}'
          runbook: docs/troubleshooting.md#it-is-slow-or-the-disk-fills-up
      # This rule and the next ignore a lag of 1, which is usually a transaction marker.
      - alert: GneissConsumerLag
        expr: max by (job, group, topic) (gneiss_group_lag_seconds and gneiss_group_lag_records > 1) > 300
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: 'Group {{ $labels.group }} is {{ $value | humanizeDuration }} behind on {{ $labels.topic }}'
          runbook: docs/troubleshooting.md#consumer-groups
      - alert: GneissConsumerStalled
        expr: |
          count by (job, group, topic) (
            (gneiss_group_committed_offset == gneiss_group_committed_offset offset 10m) + 1
            < on (job, topic, partition) group_left ()
            max by (job, topic, partition) (gneiss_partition_high_watermark offset 10m))
        labels: {severity: warning}
        annotations:
          summary: 'Group {{ $labels.group }} has made no progress for 10 minutes on {{ $value }} partitions of {{ $labels.topic }}'
          runbook: docs/troubleshooting.md#consumer-groups
      - alert: GneissGroupRebalancing
        expr: max by (job, group) (gneiss_group_state{state=~"PreparingRebalance|CompletingRebalance|Assigning|Reconciling"})
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: 'Group {{ $labels.group }} has been rebalancing for 10 minutes'
          runbook: docs/troubleshooting.md#consumer-groups
      - alert: GneissTransactionBlocksConsumers
        expr: gneiss_partition_held_seconds > 300
        labels: {severity: warning}
        annotations:
          summary: 'An open transaction of producer {{ $labels.producer_id }} blocks read_committed consumers of {{ $labels.topic }}-{{ $labels.partition }}'
          runbook: docs/transactions.md#hanging-transactions
      - alert: GneissShareGroupLag
        expr: max by (job, group, topic) (gneiss_share_lag_seconds) > 300
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: 'Share group {{ $labels.group }} is {{ $value | humanizeDuration }} behind on {{ $labels.topic }}'
          runbook: docs/troubleshooting.md#share-groups
      - alert: GneissShareGroupGaveUp
        expr: sum by (job, group) (increase(gneiss_share_internal_dead_letters_total[1h])) > 0
        labels: {severity: warning}
        annotations:
          summary: 'Share group {{ $labels.group }} has given up records, which kafka-dead-letters --list shows'
          runbook: docs/share-groups.md#dead-letters
      - alert: GneissDeadLettersStuck
        expr: sum by (job, group) (gneiss_share_archiving_records) > 0
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: 'Share group {{ $labels.group }} cannot write its dead letters'
          runbook: docs/troubleshooting.md#share-groups

  - name: gneiss-cluster
    rules:
      - alert: GneissUnderReplicatedPartitions
        expr: gneiss_replicated_partitions{state="under_replicated"} > 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: '{{ $labels.instance }} leads {{ $value }} under-replicated partitions'
          runbook: docs/troubleshooting.md#under-replicated-partitions
      - alert: GneissUnderMinIsr
        expr: gneiss_replicated_partitions{state="under_min_isr"} > 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: '{{ $labels.instance }} refuses acks=all for {{ $value }} partitions'
          runbook: docs/troubleshooting.md#under-replicated-partitions
      - alert: GneissOfflinePartitions
        expr: max by (job) (gneiss_offline_partitions) > 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: '{{ $value }} partitions of {{ $labels.job }} have no leader'
          runbook: docs/troubleshooting.md#offline-partitions
      - alert: GneissBrokerFenced
        expr: gneiss_broker_fenced == 1 or gneiss_controller_connected == 0
        for: 2m
        labels: {severity: critical}
        annotations:
          summary: '{{ $labels.instance }} is fenced or cannot reach the controllers'
          runbook: docs/troubleshooting.md#a-fenced-broker
      - alert: GneissActiveControllerCount
        expr: sum by (job) (gneiss_controller_active) != 1
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: '{{ $labels.job }} has {{ $value }} active controllers'
          runbook: docs/cluster.md
      - alert: GneissControllerWithoutVote
        expr: count by (job) (gneiss_raft_voters) - max by (job) (gneiss_raft_voters) > 0
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: '{{ $labels.job }} runs {{ $value }} more controllers than it has voters'
          runbook: docs/cluster/change-voters.md#add-a-voter
      - alert: GneissRecoveryNotEnded
        expr: max by (job) (gneiss_metadata_recovery) == 1
        labels: {severity: warning}
        annotations:
          summary: '{{ $labels.job }} applies no retention until its recovery is ended'
          runbook: docs/cluster/lost-majority.md#end-the-recovery
      - alert: GneissUncleanLeaderElection
        expr: increase(gneiss_controller_unclean_elections_total[15m]) > 0
        labels: {severity: warning}
        annotations:
          summary: 'An unclean leader election in {{ $labels.job }} may have lost records'
          runbook: docs/troubleshooting.md#records-are-missing

  - name: gneiss-events
    rules:
      - alert: GneissTimersStalled
        expr: max by (job, topic, reason) (gneiss_delay_stalled_partitions) > 0
        for: 2m
        labels: {severity: critical}
        annotations:
          summary: 'Timers of {{ $labels.topic }} cannot be delivered ({{ $labels.reason }})'
          runbook: docs/events.md#timers-that-do-not-arrive
      - alert: GneissTimersOverdue
        expr: max by (job, topic) (gneiss_delay_overdue_seconds) > 60
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: 'Timers of {{ $labels.topic }} are {{ $value | humanizeDuration }} late'
          runbook: docs/events.md#timers-that-do-not-arrive
      - alert: GneissIneffectiveEventHeaders
        expr: increase(gneiss_topic_ineffective_header_batches_total[1h]) > 0
        labels: {severity: warning}
        annotations:
          summary: 'A producer sends {{ $labels.topic }} gneiss.* headers that have no effect'
          runbook: docs/events.md#headers

  - name: gneiss-upstream
    rules:
      - alert: GneissMetricsHidden
        expr: gneiss_metrics_hidden_series > 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: '{{ $labels.instance }} hides the series of topics and groups from a scrape without a login'
          runbook: docs/troubleshooting.md#metrics-are-hidden
      # A broker that leads no linked partition may never connect.
      - alert: GneissUpstreamDisconnected
        expr: gneiss_upstream_connected == 0 and on (job, instance) gneiss_upstream_lag_records
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: '{{ $labels.instance }} cannot reach the upstream cluster'
          runbook: docs/troubleshooting.md#upstream
      - alert: GneissUpstreamLag
        expr: max by (job, topic) (gneiss_upstream_lag_seconds) > 300
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: 'The upstream link of {{ $labels.topic }} is {{ $value | humanizeDuration }} behind'
          runbook: docs/troubleshooting.md#upstream
      - alert: GneissUpstreamPartitionsStopped
        expr: gneiss_upstream_stopped_partitions > 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: 'The upstream link has stopped {{ $value }} partitions of {{ $labels.topic }} ({{ $labels.reason }})'
          runbook: docs/troubleshooting.md#upstream
