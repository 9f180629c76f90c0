# One way to declare a library, a test and a fuzzer. Sources are listed, never globbed.

# Release builds join sources, ten to a compilation, since half of a source's time goes into the
# headers that all of them include. So a name that is local to a source is that of one thing only in
# the whole library or test. (`using protocol::FetchRequest;` may stand in any number of sources.)

# gneiss_library(NAME SOURCES a.cc ... DEPS target ...)
function(gneiss_library name)
  cmake_parse_arguments(ARG "" "" "SOURCES;DEPS" ${ARGN})
  add_library(${name} STATIC ${ARG_SOURCES})
  target_link_libraries(${name} PUBLIC ${ARG_DEPS})
  gneiss_use_headers(${name} libraries "${ARG_DEPS}")
endfunction()

# What each test needs that runs what we have compiled. Sanitizers take their time. RocksDB is not
# instrumented; the file says which reports that explains. A report ends the process at once: what a
# test kills would not come to tell of it.
function(gneiss_sanitized_test name)
  if(GNEISS_SANITIZE)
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
  set_property(TEST ${name} APPEND PROPERTY LABELS long)
  set_tests_properties(${name} PROPERTIES COST ${seconds})
endfunction()

# gneiss_test(NAME SOURCES a_test.cc ... DEPS target ...): a GoogleTest binary, one ctest entry.
function(gneiss_test name)
  if(NOT GNEISS_TESTS)
    return()
  endif()
  cmake_parse_arguments(ARG "" "TIMEOUT" "SOURCES;DEPS" ${ARGN})
  if(NOT ARG_TIMEOUT)
    set(ARG_TIMEOUT 300)
  endif()
  gneiss_test_program(${name} SOURCES ${ARG_SOURCES}
    DEPS ${ARG_DEPS} GTest::gmock GTest::gtest GTest::gtest_main)
  add_test(NAME ${name} COMMAND ${name})
  set_tests_properties(${name} PROPERTIES TIMEOUT ${ARG_TIMEOUT})
  if("${ARG_SOURCES}" MATCHES "simulation_test[.]cc")  # `make soak` runs them from fresh seeds
    set_tests_properties(${name} PROPERTIES LABELS simulation)
  endif()
  gneiss_sanitized_test(${name})
endfunction()

# gneiss_fuzzer(NAME SOURCES fuzz_x.cc CORPUS dir [RUNS n] DEPS target ...): with GNEISS_LIBFUZZER a
# libFuzzer program; otherwise a ctest entry that replays the corpus plus seeded mutations of it,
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
    add_executable(${name} ${ARG_SOURCES} ${PROJECT_SOURCE_DIR}/protocol/fuzz/replay_main.cc)
    target_link_libraries(${name} PRIVATE ${ARG_DEPS})
    gneiss_use_headers(${name} libraries "${ARG_DEPS}")
    add_test(NAME ${name} COMMAND ${name} ${ARG_CORPUS} ${ARG_RUNS})
    set_tests_properties(${name} PROPERTIES TIMEOUT 300)
    gneiss_sanitized_test(${name})
  endif()
  set_target_properties(${name} PROPERTIES RUNTIME_OUTPUT_DIRECTORY ${PROJECT_BINARY_DIR}/tests)
endfunction()

# gneiss_unity_by_folder(NAME COLD prefix ...): each unity file has sources of one folder, up to two
# levels below the target's. With batches in the order of sources, one new file would recompile all
# that follow it. COLD lists regular expressions for the start of a source's path.
function(gneiss_unity_by_folder name)
  cmake_parse_arguments(ARG "" "" "COLD" ${ARGN})
  set(batch_size 32)
  list(JOIN ARG_COLD "|" cold_paths)
  get_target_property(sources ${name} SOURCES)
  foreach(source ${sources})
    cmake_path(ABSOLUTE_PATH source)
    cmake_path(RELATIVE_PATH source OUTPUT_VARIABLE relative)
    string(REGEX MATCH "^[^/]+/([^/]+/)?" folder ${relative})
    set(cold OFF)
    if(ARG_COLD AND relative MATCHES "^(${cold_paths})")
      set(cold ON)
    endif()
    string(MAKE_C_IDENTIFIER "${folder}" folder)
    list(LENGTH sources_of_${folder}${cold} earlier)
    list(APPEND sources_of_${folder}${cold} ${source})
    math(EXPR batch "${earlier} / ${batch_size}")
    gneiss_unity_group(${name} ${folder}${batch} ${cold} ${source})
  endforeach()
endfunction()

# Code that records do not pass through is compiled with little inlining, which is faster. The
# linker keeps the first copy of an inline function, so such code is linked last.
# Not -fast-isel: with optimization, clang 19 then gives two live variables the same stack slot.
set(GNEISS_COLD_OPTIONS)
if(CMAKE_BUILD_TYPE STREQUAL "Release" AND CMAKE_CXX_COMPILER_ID STREQUAL "Clang")
  set(GNEISS_COLD_OPTIONS
    -O1 -mllvm=-inline-threshold=0 -mllvm=-inlinehint-threshold=0)
endif()

# gneiss_unity_group(NAME GROUP COLD SOURCE ...): one unity file; COLD is a boolean.
function(gneiss_unity_group name group cold)
  set_target_properties(${name} PROPERTIES UNITY_BUILD_MODE GROUP)
  if(cold)
    string(PREPEND group cold_)
    set_source_files_properties(
      ${CMAKE_CURRENT_BINARY_DIR}/CMakeFiles/${name}.dir/Unity/unity_${group}_cxx.cxx
      PROPERTIES COMPILE_OPTIONS "${GNEISS_COLD_OPTIONS}")
  endif()
  set_source_files_properties(${ARGN} PROPERTIES UNITY_GROUP ${group})
endfunction()
