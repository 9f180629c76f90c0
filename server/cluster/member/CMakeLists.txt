# A member of a cluster, whose controllers decide: its registration, the metadata that it reads, and
# calls to the controllers and to other brokers.
target_sources(gneiss_server_cold PRIVATE
  ${CMAKE_CURRENT_SOURCE_DIR}/broker_lifecycle.cc
  ${CMAKE_CURRENT_SOURCE_DIR}/clean_stop.cc
  ${CMAKE_CURRENT_SOURCE_DIR}/cluster_member.cc
  ${CMAKE_CURRENT_SOURCE_DIR}/directory_reports.cc
  ${CMAKE_CURRENT_SOURCE_DIR}/envelope.cc
  ${CMAKE_CURRENT_SOURCE_DIR}/forwarding_controller.cc
  ${CMAKE_CURRENT_SOURCE_DIR}/metadata_checkpoint.cc
  ${CMAKE_CURRENT_SOURCE_DIR}/last_run.cc
  ${CMAKE_CURRENT_SOURCE_DIR}/log_end_reporter.cc
  ${CMAKE_CURRENT_SOURCE_DIR}/lost_placements.cc
  ${CMAKE_CURRENT_SOURCE_DIR}/metadata_batches.cc
  ${CMAKE_CURRENT_SOURCE_DIR}/metadata_warnings.cc
  ${CMAKE_CURRENT_SOURCE_DIR}/node_identity.cc
  ${CMAKE_CURRENT_SOURCE_DIR}/peer_calls.cc
  ${CMAKE_CURRENT_SOURCE_DIR}/peer_directories.cc
  ${CMAKE_CURRENT_SOURCE_DIR}/peer_settings.cc
  ${CMAKE_CURRENT_SOURCE_DIR}/quorum_follower.cc
  ${CMAKE_CURRENT_SOURCE_DIR}/registration_request.cc
  ${CMAKE_CURRENT_SOURCE_DIR}/replica_catch_up.cc
  ${CMAKE_CURRENT_SOURCE_DIR}/state_change_log.cc
  ${CMAKE_CURRENT_SOURCE_DIR}/store_watch.cc
  ${CMAKE_CURRENT_SOURCE_DIR}/stray_partitions.cc
  ${CMAKE_CURRENT_SOURCE_DIR}/unclean_recovery.cc)

gneiss_test(cluster_test
  SOURCES broker_lifecycle_test.cc clean_stop_test.cc cluster_member_test.cc directory_reports_test.cc
          metadata_checkpoint_test.cc peer_directories_test.cc quorum_follower_test.cc
          node_identity_test.cc peer_settings_test.cc store_watch_test.cc
          stray_partitions_test.cc
  DEPS gneiss_server_testing)

gneiss_test(cluster_calls_test
  SOURCES forwarding_controller_test.cc peer_calls_test.cc replica_catch_up_test.cc
  DEPS gneiss_server_testing)
