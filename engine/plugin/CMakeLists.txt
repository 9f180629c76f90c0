# What other RocksDB programs need to understand our stores, and RocksDB's own tools with it inside.

gneiss_library(gneiss_tools COLD
  SOURCES
    batch_text.cc decoded_run.cc fact_text.cc family_commands.cc output_decoder.cc property_text.cc
    registration.cc segment_dump.cc segment_view.cc tool_arguments.cc tool_store.cc virtual_wal.cc
  DEPS gneiss_engine)

# The plugin is two libraries (plugin_loader.cc), which export the registrar alone.
string(REGEX MATCH "^[0-9]+[.][0-9]+" release ${RocksDB_VERSION})
add_library(gneiss_plugin_part MODULE plugin.cc)
target_link_libraries(gneiss_plugin_part PRIVATE gneiss_tools)
set_target_properties(gneiss_plugin_part PROPERTIES PREFIX "" OUTPUT_NAME plugin-rocksdb-${release}
  LIBRARY_OUTPUT_DIRECTORY ${PROJECT_BINARY_DIR}/lib/gneiss)
add_library(gneiss_rocksdb_plugin SHARED plugin_loader.cc)
target_compile_definitions(gneiss_rocksdb_plugin PRIVATE GNEISS_PLUGIN_RELEASE="${release}")
add_dependencies(gneiss_rocksdb_plugin gneiss_plugin_part)
if(GNEISS_CONDA)  # the program may have an older one
  target_link_options(gneiss_rocksdb_plugin PRIVATE -static-libstdc++)
endif()
set_target_properties(gneiss_rocksdb_plugin PROPERTIES
  LIBRARY_OUTPUT_DIRECTORY ${PROJECT_BINARY_DIR}/lib)
foreach(library gneiss_plugin_part gneiss_rocksdb_plugin)
  # Else the part would call the loader's registrar, which is still loading it.
  target_link_options(${library} PRIVATE LINKER:-Bsymbolic-functions,--gc-sections,--as-needed
    LINKER:--version-script=${CMAKE_CURRENT_SOURCE_DIR}/exports.map)
endforeach()

foreach(tool ldb sst-dump)
  string(REPLACE "-" "_" source gneiss_${tool}.cc)
  add_executable(gneiss-${tool} ${source})
  target_link_libraries(gneiss-${tool} PRIVATE gneiss_tools)
  gneiss_use_headers(gneiss-${tool} cold_libraries gneiss_engine)
endforeach()

# Tests run RocksDB's own tools, of which conda-forge has only the classes.
if(GNEISS_TESTS AND GNEISS_CONDA)
  set(class_of_ldb LDBTool)
  set(class_of_sst_dump SSTDumpTool)
  foreach(tool ldb sst_dump)
    file(CONFIGURE OUTPUT ${tool}.cc CONTENT "#include <rocksdb/${tool}_tool.h>
      template <class Tool> int Run(Tool tool, int count, char** arguments) {
        if constexpr (requires { tool.RunAndReturn(count, arguments); }) {
          return tool.RunAndReturn(count, arguments);
        } else {
          return tool.Run(count, arguments);
        }
      }
      int main(int count, char** arguments) {
        return Run(rocksdb::${class_of_${tool}}(), count, arguments);
      }\n")
    add_executable(${tool} ${CMAKE_CURRENT_BINARY_DIR}/${tool}.cc)
    target_link_libraries(${tool} PRIVATE RocksDB::rocksdb-shared)
    set_target_properties(${tool} PROPERTIES
      RUNTIME_OUTPUT_DIRECTORY ${PROJECT_BINARY_DIR}/rocksdb-tools)
  endforeach()
endif()

gneiss_test(engine_plugin_test
  SOURCES gneiss_ldb_test.cc output_decoder_test.cc plugin_test.cc
  DEPS gneiss_tools gneiss_engine_testing
  DEFINITIONS GNEISS_LDB="$<TARGET_FILE:gneiss-ldb>"
  NEEDS gneiss-ldb)

if(GNEISS_TESTS AND NOT GNEISS_SANITIZE)
  gneiss_test_program(plugin_host SOURCES testing/plugin_host.cc DEPS RocksDB::rocksdb-shared)
  add_test(NAME plugin_in_other_programs
    COMMAND ${Python3_EXECUTABLE} ${CMAKE_CURRENT_SOURCE_DIR}/other_programs_test.py
            ${PROJECT_BINARY_DIR} ${CMAKE_CXX_COMPILER})
  set_tests_properties(plugin_in_other_programs PROPERTIES TIMEOUT 300
    ENVIRONMENT "GNEISS_CONDA=${GNEISS_CONDA}")
  gneiss_long_test(plugin_in_other_programs 40)
endif()
