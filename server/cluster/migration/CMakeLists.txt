# Bootstrapping a quorum from existing metadata, and exporting it for Kafka's controllers.
target_sources(gneiss_server_cold PRIVATE
  ${CMAKE_CURRENT_SOURCE_DIR}/broker_log.cc
  ${CMAKE_CURRENT_SOURCE_DIR}/controller_survey.cc
  ${CMAKE_CURRENT_SOURCE_DIR}/initial_snapshot.cc
  ${CMAKE_CURRENT_SOURCE_DIR}/kafka_directories.cc
  ${CMAKE_CURRENT_SOURCE_DIR}/kafka_log.cc
  ${CMAKE_CURRENT_SOURCE_DIR}/preserved_checkpoint.cc
  ${CMAKE_CURRENT_SOURCE_DIR}/seed_quorum.cc
  ${CMAKE_CURRENT_SOURCE_DIR}/source_log.cc)

if(TARGET gneiss_raft)
  gneiss_test(migration_test
    SOURCES seed_quorum_test.cc
    DEPS gneiss_server_testing gneiss_engine_testing gneiss_raft_testing)
endif()
gneiss_fuzzer(fuzz_kafka_metadata
  SOURCES fuzz/fuzz_kafka_metadata.cc
  CORPUS ${CMAKE_CURRENT_SOURCE_DIR}/fuzz/corpus RUNS 1000
  DEPS gneiss_server gneiss_engine_testing)
