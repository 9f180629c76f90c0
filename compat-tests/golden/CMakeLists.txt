# SPDX-License-Identifier: Apache-2.0
# Comparison with Kafka's own classes, in both directions; see README.md.
if(NOT GNEISS_TESTS)
  return()
endif()

gneiss_test_program(golden_messages LONG SOURCES golden_messages.cc DEPS gneiss_message_cases)

add_test(NAME golden_messages
  COMMAND nice ${Python3_EXECUTABLE} -B ${CMAKE_CURRENT_SOURCE_DIR}/run_golden.py
    --build_dir ${PROJECT_BINARY_DIR})
set_tests_properties(golden_messages PROPERTIES TIMEOUT 1800 SKIP_RETURN_CODE 77)
gneiss_long_test(golden_messages 30)
