# SPDX-License-Identifier: Apache-2.0
# The assignors of consumer groups beside Kafka's own; see README.md.
if(NOT GNEISS_TESTS)
  return()
endif()

gneiss_test_program(gneiss_assignors LONG SOURCES gneiss_assignors.cc DEPS gneiss_groups)

add_test(NAME compat_assignors
  COMMAND nice ${Python3_EXECUTABLE} -B ${CMAKE_CURRENT_SOURCE_DIR}/run_assignors.py
    --build_dir ${PROJECT_BINARY_DIR})
set_tests_properties(compat_assignors PROPERTIES
  LABELS compat TIMEOUT 1800 SKIP_RETURN_CODE 77)
gneiss_long_test(compat_assignors 30)
