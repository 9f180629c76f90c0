# Protobuf schemas. Programs link libprotobuf statically, so that a broker without the registry does
# not load it. Debian's archive cannot go into a shared library.
gneiss_library(gneiss_registry_protobuf PART_OF gneiss_schemas
  SOURCES built_in_files.cc compatibility.cc confluent_grammar.cc
          decoder.cc descriptor_options.cc descriptor_writer.cc
          encoder.cc file_set.cc json_mapping.cc option_text.cc printer.cc proto_file.cc
          protobuf_schema.cc reader.cc source_text.cc
  DEPS gneiss_registry_schema glog::glog ${GNEISS_RE2}
       $<IF:$<STREQUAL:$<TARGET_PROPERTY:TYPE>,EXECUTABLE>,${GNEISS_PROTOBUF_STATIC},${GNEISS_PROTOBUF}>)

gneiss_test(protobuf_schema_test
  SOURCES compatibility_test.cc json_mapping_test.cc protobuf_schema_test.cc
  DEPS gneiss_registry_protobuf)
gneiss_fuzzer(fuzz_protobuf_schema
  SOURCES fuzz/fuzz_protobuf_schema.cc
  CORPUS ${CMAKE_CURRENT_SOURCE_DIR}/fuzz/corpus/fuzz_protobuf_schema RUNS 20000
  DEPS gneiss_registry_protobuf)
