# What other RocksDB programs need to understand our stores, and RocksDB's own tools with it inside.

gneiss_library(gneiss_tools COLD
  SOURCES
    batch_text.cc decoded_run.cc fact_text.cc family_commands.cc output_decoder.cc property_text.cc
    registration.cc segment_dump.cc segment_view.cc tool_arguments.cc tool_store.cc virtual_wal.cc
  DEPS gneiss_engine)

# Only its constructor is for others to see.
add_library(gneiss_rocksdb_plugin SHARED plugin.cc)
target_link_libraries(gneiss_rocksdb_plugin PRIVATE gneiss_tools)
target_link_options(gneiss_rocksdb_plugin PRIVATE -Wl,--exclude-libs,ALL)
set_target_properties(gneiss_rocksdb_plugin PROPERTIES
  LIBRARY_OUTPUT_DIRECTORY ${PROJECT_BINARY_DIR}/lib)

foreach(tool ldb sst-dump)
  string(REPLACE "-" "_" source gneiss_${tool}.cc)
  add_executable(gneiss-${tool} ${source})
  target_link_libraries(gneiss-${tool} PRIVATE gneiss_tools)
  gneiss_use_headers(gneiss-${tool} cold_libraries gneiss_engine)
endforeach()

gneiss_test(engine_plugin_test
  SOURCES gneiss_ldb_test.cc output_decoder_test.cc plugin_test.cc
  DEPS gneiss_tools gneiss_engine_testing
  DEFINITIONS GNEISS_LDB="$<TARGET_FILE:gneiss-ldb>"
  NEEDS gneiss-ldb)
