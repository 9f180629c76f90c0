gneiss_library(gneiss_registry_json_schema PART_OF gneiss_schemas
  SOURCES alternatives.cc
          comparison.cc comparison_combined.cc comparison_containers.cc decimal.cc json_schema.cc
          keywords.cc loader.cc patterns.cc ref_resolver.cc
  DEPS gneiss_registry_schema ${GNEISS_RE2})

gneiss_test(registry_json_test SOURCES ../schema/json_test.cc json_schema_test.cc
  DEPS gneiss_registry_json_schema)
if(NOT GNEISS_SANITIZE STREQUAL "thread")  # the parser has no threads
  gneiss_fuzzer(fuzz_json_schema
    SOURCES fuzz/fuzz_json_schema.cc
    CORPUS ${CMAKE_CURRENT_SOURCE_DIR}/fuzz/corpus
    RUNS 10000
    DEPS gneiss_registry_json_schema)
endif()
