cmake_minimum_required(VERSION 4.4)
if(PROJECT_NAME STREQUAL "rocksdb" AND "gneiss" IN_LIST PLUGINS)
  include(cmake/GneissAsRocksDbPlugin.cmake)
  return()
endif()
include(cmake/GneissDefaults.cmake)
project(gneiss VERSION 0.7.0 LANGUAGES C CXX)

# libFuzzer and the cross build use clang, with GCC's standard library.
if(NOT GNEISS_LIBFUZZER AND NOT GNEISS_CROSS_ARCH AND
   (NOT CMAKE_CXX_COMPILER_ID STREQUAL "GNU" OR CMAKE_CXX_COMPILER_VERSION VERSION_LESS 16))
  message(FATAL_ERROR
    "Gneiss needs GCC 16 or later, but ${CMAKE_CXX_COMPILER} is ${CMAKE_CXX_COMPILER_ID} "
    "${CMAKE_CXX_COMPILER_VERSION}. Delete the build directory (make clean), and set CC and CXX "
    "if GCC 16 is not the default.")
endif()

list(APPEND CMAKE_MODULE_PATH "${PROJECT_SOURCE_DIR}/cmake")
include(GneissOptions)
include(GneissRuntime)
include(GneissTargets)
include(GneissTests)
include(GneissDependencies)
include(GneissHeaders)

enable_testing()
if(GNEISS_TESTS)
  add_custom_target(unit_tests ALL)
  add_custom_target(long_test_programs)
endif()

add_subdirectory(protocol)
add_subdirectory(engine)
add_subdirectory(server)
include(GneissPackage)
if(GNEISS_TESTS)
  gneiss_add_test_programs()
  if(NOT GNEISS_SANITIZE)
    add_subdirectory(bench)
  endif()
  add_subdirectory(compat-tests)
  add_test(NAME layering
    COMMAND ${Python3_EXECUTABLE} ${PROJECT_SOURCE_DIR}/cmake/check_layering.py ${PROJECT_SOURCE_DIR})
  add_test(NAME layering_test
    COMMAND ${Python3_EXECUTABLE} ${PROJECT_SOURCE_DIR}/cmake/check_layering_test.py)
  add_test(NAME run_tests_test
    COMMAND ${Python3_EXECUTABLE} ${PROJECT_SOURCE_DIR}/cmake/run_tests_test.py)
  foreach(test cmake/build_scripts_test packaging/install_deps_test compat-tests/harness/packages_test
               packaging/conda/vendor_test
               cmake/retry_test cmake/release_check_test compat-tests/run_compat_test docs/links_test)
    cmake_path(GET test FILENAME name)
    add_test(NAME ${name} COMMAND ${Python3_EXECUTABLE} -P ${PROJECT_SOURCE_DIR}/${test}.py)
    set_tests_properties(${name} PROPERTIES TIMEOUT 300)
  endforeach()
  foreach(name packages_test retry_test release_check_test)
    gneiss_long_test(${name} 10)
  endforeach()
  add_test(NAME changelog_has_this_version
    COMMAND sh -c "grep -E \"^## $($<TARGET_FILE:gneiss> version | cut -d' ' -f3)(:|$)\" docs/changelog.md"
    WORKING_DIRECTORY ${PROJECT_SOURCE_DIR})
  if(NOT GNEISS_SANITIZE)
    foreach(task lint types)
      add_test(NAME ${task}_python
        COMMAND ${Python3_EXECUTABLE} ${PROJECT_SOURCE_DIR}/cmake/check_python.py
                --build_dir=${PROJECT_BINARY_DIR} ${task})
      set_tests_properties(${task}_python PROPERTIES COST 15 TIMEOUT 300 SKIP_RETURN_CODE 77)
    endforeach()
    add_test(NAME lint_web
      COMMAND ${Python3_EXECUTABLE} ${PROJECT_SOURCE_DIR}/cmake/check_web.py
              --build_dir=${PROJECT_BINARY_DIR})
    set_tests_properties(lint_web PROPERTIES TIMEOUT 300 SKIP_RETURN_CODE 77)
    gneiss_long_test(lint_web 5)
    add_test(NAME lint_cpp
      COMMAND ${Python3_EXECUTABLE} ${PROJECT_SOURCE_DIR}/cmake/check_cpp.py lint)
    set_tests_properties(lint_cpp PROPERTIES COST 15)
    add_test(NAME lint_cpp_test
      COMMAND ${Python3_EXECUTABLE} ${PROJECT_SOURCE_DIR}/cmake/check_cpp_test.py)
    # A commit of main at which this entry has passed in .ci/run. Advance it when it gets slow.
    set(tidy_passed eb821c86)
    cmake_host_system_information(RESULT processors QUERY NUMBER_OF_LOGICAL_CORES)
    add_test(NAME tidy_cpp
      COMMAND nice ${Python3_EXECUTABLE} ${PROJECT_SOURCE_DIR}/cmake/check_cpp.py
              --build_dir=${PROJECT_BINARY_DIR} --jobs=${processors} --since=${tidy_passed} tidy)
    set_tests_properties(tidy_cpp PROPERTIES TIMEOUT 7200)
    gneiss_long_test(tidy_cpp 10000)
    set_property(TEST lint_python types_python lint_web lint_cpp tidy_cpp APPEND PROPERTY LABELS linter)
  endif()
  set_property(TEST layering links_test APPEND PROPERTY LABELS linter)
  add_test(NAME protocol_support_is_current
    COMMAND ${Python3_EXECUTABLE} ${PROJECT_SOURCE_DIR}/docs/protocol_support.py
            $<TARGET_FILE:gneiss> --check)
  gneiss_test_program(print_settings SOURCES server/config/testing/print_settings.cc DEPS gneiss_server)
  add_test(NAME settings_page_is_current
    COMMAND ${Python3_EXECUTABLE} ${PROJECT_SOURCE_DIR}/docs/settings.py
            $<TARGET_FILE:print_settings> --check)
  add_test(NAME dashboard_and_alerts
    COMMAND ${Python3_EXECUTABLE} ${PROJECT_SOURCE_DIR}/packaging/monitoring/monitoring_test.py)
  if(NOT GNEISS_CONDA)  # they are about Debian's packages
    add_test(NAME image_has_the_libraries
      COMMAND ${PROJECT_SOURCE_DIR}/packaging/library_packages_test.sh $<TARGET_FILE:gneiss>
              $<TARGET_FILE:gneiss-tools> $<TARGET_FILE:gneiss-ldb> $<TARGET_FILE:gneiss-sst-dump>)
    set_tests_properties(image_has_the_libraries PROPERTIES SKIP_RETURN_CODE 77)
    add_test(NAME packages
      COMMAND ${PROJECT_SOURCE_DIR}/packaging/package_test.sh ${PROJECT_BINARY_DIR})
    set_tests_properties(packages PROPERTIES SKIP_RETURN_CODE 77 COST 30)
    gneiss_sanitized_test(packages)
  endif()
  if(NOT GNEISS_SANITIZE)  # the plugin is preloaded into programs without the sanitizer
    add_test(NAME on_disk_format_page
      COMMAND ${Python3_EXECUTABLE} ${PROJECT_SOURCE_DIR}/docs/on_disk_format_test.py
              --build_dir=${PROJECT_BINARY_DIR})
    set_tests_properties(on_disk_format_page PROPERTIES TIMEOUT 300)
  endif()
  add_subdirectory(.ci)
endif()
