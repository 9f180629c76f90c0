# One way to declare a test and a fuzzer.

# What each test needs that runs what we have compiled. Sanitizers take their time. RocksDB is not
# instrumented; the file says which reports that explains. A report ends the process at once: what a
# test kills would not come to tell of it.
function(gneiss_sanitized_test name)
  if(GNEISS_SANITIZE OR CMAKE_CROSSCOMPILING)
    set_tests_properties(${name} PROPERTIES TIMEOUT 1800)
  endif()
  if(GNEISS_SANITIZE MATCHES "thread")
    set(suppressions ${PROJECT_SOURCE_DIR}/cmake/tsan.supp)
    set_property(TEST ${name} APPEND PROPERTY
      ENVIRONMENT "TSAN_OPTIONS=halt_on_error=1:suppressions=${suppressions}")
  endif()
endfunction()

# gneiss_test_library(NAME SOURCES a.cc ... DEPS target ...): code that only tests have.
function(gneiss_test_library name)
  cmake_parse_arguments(ARG "" "" "SOURCES;DEPS" ${ARGN})
  add_library(${name} STATIC ${ARG_SOURCES})
  target_link_libraries(${name} PUBLIC ${ARG_DEPS})
  set_target_properties(${name} PROPERTIES UNITY_BUILD_BATCH_SIZE ${GNEISS_TEST_BATCH_SIZE})
  target_compile_options(${name} PRIVATE -Wno-dangling-else)  # GoogleTest's macros guard against it
  gneiss_use_headers(${name} tests "${ARG_DEPS}")
endfunction()

# gneiss_test_program(NAME [LONG] SOURCES a.cc ... DEPS target ...): a program that tests start, in
# the folder `tests` of the build. LONG ones are built for `make test-long` only.
function(gneiss_test_program name)
  cmake_parse_arguments(ARG "LONG" "" "SOURCES;DEPS" ${ARGN})
  add_executable(${name} ${ARG_SOURCES})
  set_target_properties(${name} PROPERTIES RUNTIME_OUTPUT_DIRECTORY ${PROJECT_BINARY_DIR}/tests)
  target_link_libraries(${name} PRIVATE ${ARG_DEPS})
  gneiss_use_headers(${name} tests "${ARG_DEPS}")
  if(ARG_LONG)
    gneiss_build_for_long_tests(${name})
  endif()
endfunction()

function(gneiss_build_for_long_tests name)
  set_target_properties(${name} PROPERTIES EXCLUDE_FROM_ALL ON)
  add_dependencies(long_test_programs ${name})
endfunction()

# gneiss_long_test(NAME SECONDS): the ctest entry is one of `make test-long`. SECONDS is about how
# long it takes: the longest ones start first.
function(gneiss_long_test name seconds)
  if(GNEISS_ONLY_TESTS AND NOT TEST ${name})
    return()
  endif()
  set_property(TEST ${name} APPEND PROPERTY LABELS long)
  set_property(GLOBAL APPEND PROPERTY GNEISS_LONG_TESTS ${name})
  set_tests_properties(${name} PROPERTIES COST ${seconds})
endfunction()

# gneiss_test(NAME [ALONE] [SLOW] SOURCES a_test.cc ... DEPS target ... [DEFINITIONS name=value ...]
#             [NEEDS program ...] [ENVIRONMENT name=value ...]): one ctest entry of GoogleTest cases.
# The entries of a top-level folder share a program, unless they are ALONE. tests/NAME is a link to
# it, which runs only this entry's cases. SLOW entries start first.
function(gneiss_test name)
  string(REPLACE " " "|" only "${GNEISS_ONLY_TESTS}")
  if(NOT GNEISS_TESTS OR (only AND NOT name MATCHES "^(${only})$"))
    return()
  endif()
  cmake_parse_arguments(ARG "ALONE;SLOW" "TIMEOUT" "SOURCES;DEPS;DEFINITIONS;NEEDS;ENVIRONMENT"
    ${ARGN})
  if(NOT ARG_TIMEOUT)
    set(ARG_TIMEOUT 300)
  endif()
  file(RELATIVE_PATH folder ${PROJECT_SOURCE_DIR} ${CMAKE_CURRENT_SOURCE_DIR})
  string(REGEX REPLACE "^([a-z]+).*" "all_\\1_tests" program ${folder})
  if(ARG_ALONE)
    set(program all_${name}s)
  endif()
  set_property(GLOBAL APPEND PROPERTY GNEISS_TEST_PROGRAMS ${program})
  foreach(source ${ARG_SOURCES})
    cmake_path(ABSOLUTE_PATH source NORMALIZE)
    set_property(GLOBAL APPEND PROPERTY ${program}_SOURCES ${source})
    set_property(GLOBAL APPEND_STRING PROPERTY ${program}_ENTRIES "{\"${source}\", \"${name}\"},\n")
  endforeach()
  set_property(GLOBAL APPEND PROPERTY ${program}_DEPS ${ARG_DEPS})
  set_property(GLOBAL APPEND PROPERTY ${program}_DEFINITIONS ${ARG_DEFINITIONS})
  file(MAKE_DIRECTORY ${PROJECT_BINARY_DIR}/tests)
  file(CREATE_LINK ${program} ${PROJECT_BINARY_DIR}/tests/${name} SYMBOLIC)
  add_custom_target(${name})
  add_dependencies(unit_tests ${name})
  add_dependencies(${name} ${program} ${ARG_NEEDS})
  add_test(NAME ${name} COMMAND ${CMAKE_CROSSCOMPILING_EMULATOR} ${PROJECT_BINARY_DIR}/tests/${name})
  set_tests_properties(${name} PROPERTIES ENVIRONMENT "${ARG_ENVIRONMENT}")
  set_tests_properties(${name} PROPERTIES TIMEOUT ${ARG_TIMEOUT})
  if(ARG_SLOW)
    set_tests_properties(${name} PROPERTIES COST 100)
  endif()
  if("${ARG_SOURCES}" MATCHES "simulation_test[.]cc")  # `make soak` runs them from fresh seeds
    set_tests_properties(${name} PROPERTIES LABELS simulation)
  endif()
  gneiss_sanitized_test(${name})
endfunction()

# gneiss_test_variant(NAME OF entry [FILTER gtest_filter] [ENVIRONMENT name=value ...]): another
# ctest entry with the cases of a gneiss_test.
function(gneiss_test_variant name)
  cmake_parse_arguments(ARG "" "OF;FILTER" "ENVIRONMENT" ${ARGN})
  if(NOT TEST ${ARG_OF})
    return()
  endif()
  list(TRANSFORM ARG_FILTER PREPEND --gtest_filter=)
  add_test(NAME ${name}
    COMMAND ${CMAKE_CROSSCOMPILING_EMULATOR} ${PROJECT_BINARY_DIR}/tests/${ARG_OF} ${ARG_FILTER})
  set_tests_properties(${name} PROPERTIES TIMEOUT 300 ENVIRONMENT "${ARG_ENVIRONMENT}")
  gneiss_sanitized_test(${name})
endfunction()

# Replaces the list `variable` of test sources by unity files in `folder`.
function(gneiss_join_tests variable folder)
  set(script ${PROJECT_SOURCE_DIR}/cmake/join_tests.py)
  set(joined)
  list(LENGTH ${variable} count)
  math(EXPR last "${count} - 1")
  math(EXPR size "${last} / (${last} / ${GNEISS_TEST_BATCH_SIZE} + 1) + 1")  # all about equal
  foreach(first RANGE 0 ${last} ${size})
    list(SUBLIST ${variable} ${first} ${size} batch)
    set(file ${folder}/unity_${first}.cc)
    add_custom_command(OUTPUT ${file} COMMAND ${Python3_EXECUTABLE} ${script} ${file} ${batch}
      DEPENDS ${script} ${batch} VERBATIM)
    list(APPEND joined ${file})
  endforeach()
  set(${variable} ${joined} PARENT_SCOPE)
endfunction()

# Call it after the last gneiss_test.
function(gneiss_add_test_programs)
  get_property(programs GLOBAL PROPERTY GNEISS_TEST_PROGRAMS)
  list(REMOVE_DUPLICATES programs)
  gneiss_test_library(gneiss_test_main SOURCES protocol/testing/test_main.cc DEPS GTest::gmock)
  foreach(program ${programs})
    foreach(property SOURCES ENTRIES DEPS DEFINITIONS)
      get_property(${property} GLOBAL PROPERTY ${program}_${property})
    endforeach()
    set(folder ${PROJECT_BINARY_DIR}/gen/${program})
    file(CONFIGURE OUTPUT ${folder}/entries.cc
      CONTENT "extern const char* const kEntryOfSource[][2] = {\n${ENTRIES}{}};\n")
    set_source_files_properties(${folder}/entries.cc PROPERTIES SKIP_PRECOMPILE_HEADERS ON
      SKIP_UNITY_BUILD_INCLUSION ON)
    list(SORT SOURCES)  # neighbours instantiate the same templates
    if(CMAKE_UNITY_BUILD)
      gneiss_join_tests(SOURCES ${folder})
    endif()
    list(REMOVE_DUPLICATES DEPS)
    gneiss_test_library(${program}_cases SOURCES ${SOURCES} DEPS ${DEPS} GTest::gmock)
    set_target_properties(${program}_cases PROPERTIES UNITY_BUILD OFF)
    target_compile_definitions(${program}_cases PRIVATE ${DEFINITIONS})
    gneiss_test_program(${program} SOURCES ${folder}/entries.cc
      DEPS $<LINK_LIBRARY:WHOLE_ARCHIVE,${program}_cases> gneiss_test_main ${DEPS})
    gneiss_link_optimized_first(${program})
  endforeach()
endfunction()

# gneiss_fuzzer(NAME SOURCES fuzz_x.cc CORPUS dir [RUNS n] DEPS target ...): with GNEISS_LIBFUZZER a
# libFuzzer program; otherwise a long ctest entry that replays the corpus plus seeded mutations of it,
# RUNS of them where one run takes long.
function(gneiss_fuzzer name)
  if(NOT GNEISS_TESTS)
    return()
  endif()
  cmake_parse_arguments(ARG "" "CORPUS;RUNS" "SOURCES;DEPS" ${ARGN})
  if(GNEISS_LIBFUZZER)
    add_executable(${name} ${ARG_SOURCES})
    target_link_libraries(${name} PRIVATE ${ARG_DEPS})
    target_link_options(${name} PRIVATE -fsanitize=fuzzer)
  else()
    add_executable(${name} ${ARG_SOURCES})
    target_link_libraries(${name} PRIVATE gneiss_fuzz_replay ${ARG_DEPS})
    if(ARG_DEPS MATCHES "gneiss_(server|engine|proxy|raft)")  # optimizing costs more than it saves
      gneiss_use_headers(${name} cold_libraries "${ARG_DEPS}")
    else()
      gneiss_use_headers(${name} libraries "")
    endif()
    add_test(NAME ${name} COMMAND ${name} ${ARG_CORPUS} ${ARG_RUNS})
    set_tests_properties(${name} PROPERTIES TIMEOUT 300 LABELS fuzzer)
    gneiss_long_test(${name} 5)
    gneiss_build_for_long_tests(${name})
    gneiss_sanitized_test(${name})
  endif()
  set_target_properties(${name} PROPERTIES RUNTIME_OUTPUT_DIRECTORY ${PROJECT_BINARY_DIR}/tests)
endfunction()
