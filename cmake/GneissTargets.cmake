# One way to declare a library, a test and a fuzzer. Sources are listed, never globbed.

# Release builds join sources into unity files, since half of a source's time goes into the
# headers that all of them include. So a name that is local to a source is that of one thing only in
# the whole library or test. (`using protocol::FetchRequest;` may stand in any number of sources.)

# gneiss_library(NAME [COLD] SOURCES a.cc ... DEPS target ...). A COLD library is off the record
# path, and is optimized only with GNEISS_OPTIMIZE_ALL.
function(gneiss_library name)
  cmake_parse_arguments(ARG "COLD" "" "SOURCES;DEPS" ${ARGN})
  add_library(${name} STATIC ${ARG_SOURCES})
  target_link_libraries(${name} PUBLIC ${ARG_DEPS})
  set_target_properties(${name} PROPERTIES UNITY_BUILD_BATCH_SIZE ${GNEISS_LIBRARY_BATCH_SIZE})
  if(ARG_COLD)
    gneiss_use_headers(${name} cold_libraries "${ARG_DEPS}")
  else()
    gneiss_use_headers(${name} libraries "${ARG_DEPS}")
    set_target_properties(${name} PROPERTIES GNEISS_OPTIMIZED ON)
  endif()
endfunction()
set(GNEISS_LIBRARY_BATCH_SIZE 40)

# The linker keeps the first copy of an inline function. So that the record path never gets a cold
# library's copy, this links the objects of all optimized libraries that `name` needs before any
# archive. Call it when those libraries are declared.
function(gneiss_link_optimized_first name)
  if(GNEISS_OPTIMIZE_ALL)
    return()
  endif()
  set(pending ${name})
  set(seen)
  while(pending)
    list(POP_FRONT pending library)
    if(TARGET "${library}" AND NOT library IN_LIST seen)
      list(APPEND seen ${library})
      get_property(deps TARGET ${library} PROPERTY LINK_LIBRARIES)
      list(APPEND pending ${deps})
      get_property(optimized TARGET ${library} PROPERTY GNEISS_OPTIMIZED)
      if(optimized)
        target_link_libraries(${name} PRIVATE $<TARGET_OBJECTS:${library}>)
      endif()
    endif()
  endwhile()
endfunction()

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

# Each unity file of the target gets sources of one folder, up to two levels below the target's.
# With batches in the order of sources, one new file would recompile all that follow it.
function(gneiss_unity_by_folder name)
  set_target_properties(${name} PROPERTIES UNITY_BUILD_MODE GROUP)
  get_target_property(sources ${name} SOURCES)
  foreach(source ${sources})
    cmake_path(ABSOLUTE_PATH source)
    cmake_path(RELATIVE_PATH source OUTPUT_VARIABLE relative)
    string(REGEX MATCH "^[^/]+/([^/]+/)?" folder ${relative})
    string(MAKE_C_IDENTIFIER "${folder}" folder)
    list(LENGTH sources_of_${folder} earlier)
    list(APPEND sources_of_${folder} ${source})
    math(EXPR batch "${earlier} / ${GNEISS_LIBRARY_BATCH_SIZE}")
    set_source_files_properties(${source} PROPERTIES UNITY_GROUP ${folder}${batch})
  endforeach()
endfunction()
