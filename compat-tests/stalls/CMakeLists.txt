# SPDX-License-Identifier: Apache-2.0
# What run.py preloads into tests.
add_library(compat_stalls MODULE stalls.cc)
add_executable(compat_tight_check tight_check.cc)
set_target_properties(compat_stalls compat_tight_check PROPERTIES
  LIBRARY_OUTPUT_DIRECTORY ${PROJECT_BINARY_DIR}/tests
  RUNTIME_OUTPUT_DIRECTORY ${PROJECT_BINARY_DIR}/tests)
# It is also loaded into programs without a sanitizer's runtime.
target_compile_options(compat_stalls PRIVATE -fno-sanitize=all)

if(NOT GNEISS_SANITIZE AND NOT CMAKE_CROSSCOMPILING)
  add_test(NAME stalls_test
    COMMAND ${Python3_EXECUTABLE} -B ${CMAKE_CURRENT_SOURCE_DIR}/stalls_test.py)
  set_tests_properties(stalls_test PROPERTIES
    TIMEOUT 300 ENVIRONMENT COMPAT_BUILD_DIR=${PROJECT_BINARY_DIR})
endif()
