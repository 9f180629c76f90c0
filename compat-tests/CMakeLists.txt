# SPDX-License-Identifier: Apache-2.0
# Real clients in pinned versions against the broker of this build, or against BOOTSTRAP.

add_subdirectory(assignors)
add_subdirectory(avro)
add_subdirectory(cleanup)
add_subdirectory(cluster)
add_subdirectory(golden)
add_subdirectory(groups)
add_subdirectory(librdkafka)
add_subdirectory(settings)
add_subdirectory(stalls)

# compat_suite(NAME SECONDS [LONG] [SANITIZED] [PART name] [ARGUMENTS word...]
#              [ENVIRONMENT name=value...]):
# the folder NAME, or a part of it, as one ctest entry. SECONDS is about how long it takes beside
# others: the longest ones start first. Its time limit leaves room for a slow machine, and for
# fetching the pinned clients. LONG ones are those of `make test-long`. SANITIZED ones are also
# part of `make asan` and `make tsan`.
function(compat_suite name seconds)
  cmake_parse_arguments(ARG "LONG;SANITIZED" "PART" "ARGUMENTS;ENVIRONMENT" ${ARGN})
  string(JOIN "_" entry compat ${name} ${ARG_PART})
  string(REPLACE "-" "_" entry ${entry})
  add_test(NAME ${entry}
    COMMAND ${Python3_EXECUTABLE} ${CMAKE_CURRENT_SOURCE_DIR}/run_compat.py
      --build_dir=${PROJECT_BINARY_DIR} ${name} -- ${ARG_ARGUMENTS})
  math(EXPR limit "600 + 3 * ${seconds}")
  set_tests_properties(${entry} PROPERTIES
    LABELS compat COST ${seconds} TIMEOUT ${limit} SKIP_RETURN_CODE 77
    ENVIRONMENT "${ARG_ENVIRONMENT}")
  if(ARG_LONG)
    gneiss_long_test(${entry} ${seconds})
    set_property(TEST ${entry} APPEND PROPERTY ENVIRONMENT COMPAT_CLASS_DATA=1)  # java_programs.py
  endif()
  if(GNEISS_SANITIZE AND ARG_SANITIZED)
    set_tests_properties(${entry} PROPERTIES LABELS sanitized)  # in place of compat
    gneiss_sanitized_test(${entry})
  endif()
endfunction()

# Each feature once, end to end.
compat_suite(librdkafka 60 SANITIZED)
compat_suite(kcat 30 SANITIZED)
compat_suite(python 90)
compat_suite(java 60 PART newest ARGUMENTS 4.4.0)
compat_suite(console-tools 40 PART native ENVIRONMENT COMPAT_TOOLS=native)
compat_suite(cleanup 30 SANITIZED PART topics ARGUMENTS test_compaction test_retention)
compat_suite(exactly-once 30 SANITIZED PART librdkafka ARGUMENTS librdkafka)
compat_suite(crash 20 PART short ENVIRONMENT COMPAT_KILLS=8)
compat_suite(cluster 40 SANITIZED PART fast_failover ARGUMENTS test_fast_failover)
compat_suite(cluster 20 SANITIZED PART quorum_short ARGUMENTS test_quorum.BootstrapTest test_quorum.FencingTest
  test_metrics)
compat_suite(upstream 15 SANITIZED PART short ENVIRONMENT COMPAT_TOOLS=native ARGUMENTS test_manual test_cache
  test_forward.ForwardTest.test_restored_data_directory_loses_no_new_record
  test_mirror.PromotionTest.test_under_load)
compat_suite(upstream 20 SANITIZED PART proxy ARGUMENTS test_proxy test_proxy_security test_proxy_cluster
  test_proxy_connections test_proxy_faults test_proxy_certificates)
compat_suite(share 10 PART limit ARGUMENTS test_state_limit.StateLimitTest
  test_low_disks.StandaloneTest)
compat_suite(share 15 SANITIZED PART short ARGUMENTS journal_test test_recovery test_extensions
  test_metrics.StandaloneTest test_stale_state test_dead_letters test_defaults
  test_kills.KillsTest.test_librdkafka)
compat_suite(console 60 SANITIZED)
compat_suite(registry 10 SANITIZED PART python ARGUMENTS test_clients.PythonTest)
compat_suite(registry 10 SANITIZED PART ids ARGUMENTS test_schema_ids)
compat_suite(registry 10 SANITIZED PART topic ARGUMENTS test_topic)
compat_suite(registry 15 SANITIZED PART seeds ARGUMENTS test_seed_values test_export)
compat_suite(registry 30 SANITIZED PART rest ARGUMENTS test_rest test_rest_access)
compat_suite(released 90 LONG)
compat_suite(manual 15 ARGUMENTS test_tutorial test_secured_cluster.NewClusterTest)
compat_suite(tiered 30 SANITIZED ARGUMENTS test_directory test_restore test_s3_faults test_credentials)
compat_suite(tiered 25 SANITIZED PART backup ARGUMENTS test_backup)
compat_suite(security 40 PART short ARGUMENTS test_clients.LibrdkafkaTest test_page)
compat_suite(security 30 PART requests ARGUMENTS
  test_authorization test_sasl test_oauth test_tls test_http test_exposure test_client_files)
compat_suite(security 25 SANITIZED PART doors ARGUMENTS test_revocation test_start_checks)

compat_suite(java 120 LONG PART older ARGUMENTS 2.8.2 3.9.1)
compat_suite(console-tools 100 LONG PART kafka ENVIRONMENT COMPAT_TOOLS=kafka)
compat_suite(console 60 LONG PART browser ARGUMENTS test_browser)
compat_suite(registry 60 LONG PART languages ARGUMENTS test_clients.OtherLanguagesTest)
compat_suite(registry 40 LONG PART failover ARGUMENTS test_failover)
compat_suite(community-tools 60 LONG)
compat_suite(community-tools 60 LONG PART exporter ARGUMENTS test_exporter)
compat_suite(cleanup 60 LONG)
compat_suite(groups 120 LONG)
compat_suite(exactly-once 100 LONG)
compat_suite(share 130 LONG ARGUMENTS test_kills.KillsTest.test_all_clients_in_one_group test_roles
  test_metrics.ClusterTest test_java
  test_joining)
compat_suite(events 60 LONG SANITIZED)
compat_suite(events-oracle 60 LONG SANITIZED)
compat_suite(streams 200 LONG)
compat_suite(crash 40 LONG)
compat_suite(defaults 90 LONG SANITIZED)
compat_suite(crash 150 LONG PART steady ARGUMENTS steady ENVIRONMENT COMPAT_KILLS=8)
compat_suite(damage 150 LONG SANITIZED)
compat_suite(copies 120 LONG SANITIZED)
compat_suite(rocksdb-tools 400 LONG)
compat_suite(file-systems 150 LONG PART ext4 ENVIRONMENT COMPAT_FILE_SYSTEM=ext4)
compat_suite(file-systems 150 LONG SANITIZED PART xfs ENVIRONMENT COMPAT_FILE_SYSTEM=xfs)
compat_suite(overload 60 LONG SANITIZED PART isolation ARGUMENTS test_disks test_crowds)
compat_suite(overload 40 LONG PART memory ARGUMENTS test_memory)
compat_suite(tiered 20 LONG PART minio ARGUMENTS test_minio)
compat_suite(tiered 30 LONG PART streams ARGUMENTS test_streams)
compat_suite(cluster 60 LONG SANITIZED PART backup ARGUMENTS test_backup test_backup_secured)
compat_suite(cluster 20 LONG SANITIZED PART compression ARGUMENTS test_compression.CompressionTest
  ENVIRONMENT GNEISS_CORES=2)  # it opens the only store
compat_suite(cluster 20 LONG SANITIZED PART tiered ARGUMENTS test_tiered.TieredReplicasTest
  test_tiered.TieredDisksTest)
compat_suite(cluster 700 LONG)
compat_suite(cluster 20 LONG PART dead_letters ARGUMENTS test_dead_letters_secured)
compat_suite(cluster 350 LONG PART operations ARGUMENTS test_operations test_secured
  ENVIRONMENT COMPAT_IPV6=1)
compat_suite(cluster 150 LONG PART quorum ARGUMENTS test_quorum test_quorum_java test_linked_topics
  test_linked_logs)
compat_suite(cluster 80 LONG PART kafka_controllers ARGUMENTS test_join test_failover test_linked_topics
  ENVIRONMENT COMPAT_CONTROLLERS=java)
compat_suite(cluster 120 LONG PART older_kafka ARGUMENTS test_older_kafka)
compat_suite(cluster 100 LONG SANITIZED PART volumes ARGUMENTS test_volumes)
compat_suite(cluster 50 LONG SANITIZED PART quorum_changes ARGUMENTS test_quorum_changes)
compat_suite(cluster 20 LONG PART cluster_tool ARGUMENTS test_cluster_tool test_placement)
compat_suite(cluster 40 LONG PART verify ARGUMENTS test_verify
  ENVIRONMENT GNEISS_CORES=2)  # it opens the only store
compat_suite(cluster 30 LONG PART replica_tools ARGUMENTS test_replica_tools)
compat_suite(cluster 60 LONG SANITIZED PART bad_disks ARGUMENTS test_bad_disks)
compat_suite(cluster 30 LONG SANITIZED PART stalled_leader ARGUMENTS test_stalled_leader)
compat_suite(cluster 40 LONG SANITIZED PART stall_sample ARGUMENTS test_stalls.SampleTest)
compat_suite(cluster 25 LONG PART stall_oracles ARGUMENTS test_stalls.OracleTest)
foreach(part RANGE 1 7)
  compat_suite(cluster 130 LONG PART stall_timeouts_${part} ARGUMENTS test_stalls.TimeoutsTest
    ENVIRONMENT COMPAT_SHARD=${part}/7)
endforeach()
foreach(part RANGE 1 3)
  compat_suite(cluster 130 LONG PART stall_leader_changes_${part}
    ARGUMENTS test_stalls.LeaderChangesTest ENVIRONMENT COMPAT_SHARD=${part}/3)
endforeach()
compat_suite(share 50 LONG PART cluster_limits ARGUMENTS test_state_limit.FailoverTest
  test_low_disks.ClusterTest)
compat_suite(controller 60 LONG)
compat_suite(upstream 600 LONG ENVIRONMENT COMPAT_UPSTREAM=kafka)
set(through_proxy COMPAT_PROXY=$<TARGET_FILE:gneiss>)
compat_suite(librdkafka 60 LONG PART proxy ENVIRONMENT ${through_proxy})
compat_suite(java 60 LONG PART proxy ARGUMENTS 4.4.0 ENVIRONMENT ${through_proxy})
compat_suite(manual 40 LONG PART clients ARGUMENTS test_clients)
compat_suite(manual 30 LONG PART securing ARGUMENTS test_secured_cluster.RunningClusterTest)
compat_suite(migrate 330 LONG)
compat_suite(migrate 200 LONG PART older ARGUMENTS test_older_kafka)
compat_suite(security 380 LONG ARGUMENTS test_security test_admin_tools test_token_endpoint
  test_clients.PythonTest test_clients.JavaTest test_clients.NodeTest test_clients.GoTest)
compat_suite(security 45 LONG SANITIZED PART kerberos ARGUMENTS test_kerberos)
compat_suite(test-packages 60 LONG)
compat_suite(containers 800 LONG)
compat_suite(helm 30 LONG)
compat_suite(differential 130 LONG PART admin ARGUMENTS admin)
compat_suite(differential 100 LONG PART tools ARGUMENTS tools)
compat_suite(differential 90 LONG PART native_tools ARGUMENTS native-tools quotas)
compat_suite(differential 130 LONG PART groups ARGUMENTS groups more-groups share-groups
  streams-groups)
compat_suite(differential 100 LONG PART acls ARGUMENTS rights open-rights tokens)
compat_suite(differential 160 LONG PART transactions ARGUMENTS transactions)
compat_suite(differential 70 LONG PART more_transactions ARGUMENTS more-transactions
  transaction-levels)
compat_suite(kafka-tests 300 LONG)
# It keeps all processors busy by itself, and many of its tests depend on timing.
set_tests_properties(compat_kafka_tests PROPERTIES RUN_SERIAL ON)

# Chromium cancels its requests (ERR_NETWORK_CHANGED) when a container adds a network interface.
set_tests_properties(compat_containers compat_console_browser PROPERTIES RESOURCE_LOCK interfaces)
