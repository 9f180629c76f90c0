# Avro schemas: parsing, canonical forms, compatibility, and payloads to JSON and back.
gneiss_library(gneiss_registry_avro PART_OF gneiss_schemas
  SOURCES avro_schema.cc compatibility.cc decoder.cc encoder.cc logical_types.cc parser.cc
          printer.cc types.cc values.cc
  DEPS gneiss_registry_schema)

gneiss_test(registry_avro_test SOURCES avro_schema_test.cc DEPS gneiss_registry_avro)
if(NOT GNEISS_SANITIZE STREQUAL "thread")  # no threads here
  gneiss_fuzzer(fuzz_avro
    SOURCES fuzz/fuzz_avro.cc
    CORPUS ${CMAKE_CURRENT_SOURCE_DIR}/fuzz/corpus
    RUNS 20000
    DEPS gneiss_registry_avro)
endif()
