# Consensus for the controller quorum: etcd's Raft library behind KRaft's view of a log.
add_subdirectory(go)

target_sources(gneiss_server_cold PRIVATE
  ${CMAKE_CURRENT_SOURCE_DIR}/bootstrap.cc
  ${CMAKE_CURRENT_SOURCE_DIR}/committed_log.cc
  ${CMAKE_CURRENT_SOURCE_DIR}/fast_election.cc
  ${CMAKE_CURRENT_SOURCE_DIR}/leader_reachability.cc
  ${CMAKE_CURRENT_SOURCE_DIR}/membership.cc
  ${CMAKE_CURRENT_SOURCE_DIR}/metadata_feed.cc
  ${CMAKE_CURRENT_SOURCE_DIR}/offline_store.cc
  ${CMAKE_CURRENT_SOURCE_DIR}/packet_exchange.cc
  ${CMAKE_CURRENT_SOURCE_DIR}/quorum_probe.cc
  ${CMAKE_CURRENT_SOURCE_DIR}/raft_codec.cc
  ${CMAKE_CURRENT_SOURCE_DIR}/raft_driver.cc
  ${CMAKE_CURRENT_SOURCE_DIR}/raft_driver_packets.cc
  ${CMAKE_CURRENT_SOURCE_DIR}/raft_library.cc
  ${CMAKE_CURRENT_SOURCE_DIR}/raft_links.cc
  ${CMAKE_CURRENT_SOURCE_DIR}/raft_node.cc
  ${CMAKE_CURRENT_SOURCE_DIR}/raft_peers.cc
  ${CMAKE_CURRENT_SOURCE_DIR}/raft_replica.cc
  ${CMAKE_CURRENT_SOURCE_DIR}/raft_reports.cc
  ${CMAKE_CURRENT_SOURCE_DIR}/raft_service.cc
  ${CMAKE_CURRENT_SOURCE_DIR}/raft_voter.cc
  ${CMAKE_CURRENT_SOURCE_DIR}/snapshot_builder.cc
  ${CMAKE_CURRENT_SOURCE_DIR}/stored_state.cc
  ${CMAKE_CURRENT_SOURCE_DIR}/voter_changes.cc
  ${CMAKE_CURRENT_SOURCE_DIR}/voters_records.cc)

if(NOT GNEISS_TESTS OR NOT TARGET gneiss_raft)
  return()
endif()

gneiss_test_library(gneiss_raft_testing
  SOURCES testing/memory_quorum_store.cc testing/raft_test_cluster.cc
  DEPS gneiss_server)
add_dependencies(gneiss_raft_testing gneiss_raft)

gneiss_test(raft_test
  SOURCES bootstrap_test.cc metadata_feed_test.cc raft_library_test.cc raft_service_test.cc
          raft_voter_test.cc
  DEPS gneiss_raft_testing gneiss_server_testing gneiss_engine_testing)
gneiss_test(raft_simulation_test SOURCES raft_simulation_test.cc DEPS gneiss_raft_testing
  ENVIRONMENT GTEST_FILTER=-*BrokenRule)
gneiss_test_variant(raft_broken_rules_test OF raft_simulation_test FILTER *BrokenRule)
gneiss_long_test(raft_broken_rules_test 20)
gneiss_fuzzer(fuzz_raft_packets
  SOURCES fuzz/fuzz_raft_packets.cc
  CORPUS ${CMAKE_CURRENT_SOURCE_DIR}/fuzz/corpus RUNS 50
  DEPS gneiss_raft_testing)
