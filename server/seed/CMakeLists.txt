# Seed files: their format, which `gneiss export` shares, and applying one to a starting broker.
gneiss_library(gneiss_seed_format PART_OF gneiss_schemas
  SOURCES format/document.cc format/entries.cc format/json_document.cc format/reader.cc
          format/seed.cc format/timestamp.cc format/writer.cc format/yaml_document.cc
          format/yaml_scalar.cc
  DEPS gneiss_common gneiss_json gneiss_registry_schema ${GNEISS_RE2} ${GNEISS_YAML})

target_sources(gneiss_server_cold PRIVATE
  ${CMAKE_CURRENT_SOURCE_DIR}/apply_offsets.cc
  ${CMAKE_CURRENT_SOURCE_DIR}/apply_records.cc
  ${CMAKE_CURRENT_SOURCE_DIR}/apply_schemas.cc
  ${CMAKE_CURRENT_SOURCE_DIR}/apply_topics.cc
  ${CMAKE_CURRENT_SOURCE_DIR}/record_checks.cc
  ${CMAKE_CURRENT_SOURCE_DIR}/seed_marker.cc
  ${CMAKE_CURRENT_SOURCE_DIR}/seeder.cc)
target_link_libraries(gneiss_server_cold PRIVATE gneiss_seed_format)

gneiss_test(seed_format_test SOURCES format/format_test.cc DEPS gneiss_seed_format)
gneiss_test(seeder_test SOURCES seeder_test.cc DEPS gneiss_server_testing)
if(GNEISS_TESTS)
  add_test(NAME seed_process_test
    COMMAND ${Python3_EXECUTABLE} ${CMAKE_CURRENT_SOURCE_DIR}/seed_process_test.py $<TARGET_FILE:gneiss>)
  gneiss_sanitized_test(seed_process_test)
endif()
if(NOT GNEISS_SANITIZE STREQUAL "thread")  # the reader has no threads
  gneiss_fuzzer(fuzz_seed
    SOURCES fuzz/fuzz_seed.cc
    CORPUS ${CMAKE_CURRENT_SOURCE_DIR}/fuzz/corpus
    RUNS 10000
    DEPS gneiss_seed_format)
endif()
