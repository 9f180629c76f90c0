# SPDX-License-Identifier: Apache-2.0
# The messages: generated from protocol/schema into the build tree, never into git.

set(schema_dir ${PROJECT_SOURCE_DIR}/protocol/schema)

set(generator_modules
  coordinator_json.py cpp.py error_codes.py functions.py generate.py headers.py layout.py
  scan_plans.py schema.py)

# gneiss_generate(SCRIPT OUT_DIR): runs a generator when it or the schema has changed. Only the
# script knows what it reads and writes, so it is asked; sets generated_files and, of these,
# generated_sources.
function(gneiss_generate script out_dir)
  set(generate ${Python3_EXECUTABLE} -B ${CMAKE_CURRENT_SOURCE_DIR}/${script}
    --schema ${schema_dir} --out ${out_dir})
  foreach(what inputs folders outputs)
    execute_process(COMMAND ${generate} --list ${what} OUTPUT_VARIABLE ${what}
      COMMAND_ERROR_IS_FATAL ANY OUTPUT_STRIP_TRAILING_WHITESPACE)
    string(REPLACE "\n" ";" ${what} "${${what}}")
  endforeach()
  add_custom_command(OUTPUT ${outputs} COMMAND ${generate}
    DEPENDS ${inputs} ${script} ${generator_modules}
    COMMENT "Running ${script}")
  # A new schema file changes its folder: CMake must ask again.
  set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS ${folders})
  set(generated_files ${outputs} PARENT_SCOPE)
  list(FILTER outputs INCLUDE REGEX "[.]cc$")
  set(generated_sources ${outputs} PARENT_SCOPE)
endfunction()

gneiss_generate(generate.py ${PROJECT_BINARY_DIR}/gen/protocol/messages)
add_custom_target(gneiss_message_headers DEPENDS ${generated_files})
set(record_path ${PROJECT_BINARY_DIR}/gen/protocol/messages/record_path.cc)
list(REMOVE_ITEM generated_sources ${record_path})
gneiss_library(gneiss_messages_cold COLD SOURCES ${generated_sources} DEPS gneiss_wire)
add_dependencies(gneiss_messages_cold gneiss_message_headers)
target_include_directories(gneiss_messages_cold PUBLIC ${PROJECT_BINARY_DIR}/gen)
gneiss_library(gneiss_messages SOURCES ${record_path} DEPS gneiss_messages_cold)

if(GNEISS_TESTS)
  # For tests that go through all messages; never part of the broker.
  gneiss_generate(generate_cases.py ${PROJECT_BINARY_DIR}/gen/protocol/message_cases)
  gneiss_test_library(gneiss_message_cases
    SOURCES ${generated_sources} testing/random_fill.cc
    DEPS gneiss_messages)
  target_compile_options(gneiss_message_cases PRIVATE ${GNEISS_SERVER_OPTIONS})

  gneiss_test(messages_test
    SOURCES messages_test.cc scan_plans_test.cc
    DEPS gneiss_message_cases)
  add_test(NAME generator_test
    COMMAND ${Python3_EXECUTABLE} -B ${CMAKE_CURRENT_SOURCE_DIR}/generator_test.py)
endif()
