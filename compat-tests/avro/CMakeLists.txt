# SPDX-License-Identifier: Apache-2.0
# The registry's Avro code beside Apache Avro's; see README.md.
if(NOT GNEISS_TESTS)
  return()
endif()

gneiss_test_program(gneiss_avro LONG SOURCES gneiss_avro.cc DEPS gneiss_registry_avro)

add_test(NAME compat_avro
  COMMAND nice ${Python3_EXECUTABLE} -B ${CMAKE_CURRENT_SOURCE_DIR}/run_avro.py
    --build_dir ${PROJECT_BINARY_DIR})
set_tests_properties(compat_avro PROPERTIES
  LABELS compat TIMEOUT 1800 SKIP_RETURN_CODE 77)
gneiss_long_test(compat_avro 15)
