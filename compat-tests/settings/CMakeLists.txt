# SPDX-License-Identifier: Apache-2.0
# Our reading of settings beside Kafka's own; see README.md.
if(NOT GNEISS_TESTS)
  return()
endif()

gneiss_test_program(gneiss_settings LONG SOURCES gneiss_settings.cc
  DEPS gneiss_server gneiss_kafka_tools)

add_test(NAME compat_settings
  COMMAND nice ${Python3_EXECUTABLE} -B ${CMAKE_CURRENT_SOURCE_DIR}/run_settings.py
    --build_dir ${PROJECT_BINARY_DIR})
set_tests_properties(compat_settings PROPERTIES
  LABELS compat TIMEOUT 1800 SKIP_RETURN_CODE 77)
gneiss_long_test(compat_settings 30)
