# SPDX-License-Identifier: Apache-2.0
# The suite of Debian's librdkafka. run_compat.py runs it, so it is no ctest entry of its own.
gneiss_test_program(compat_librdkafka
  SOURCES admin.cc admin_test.cc client.cc data_test.cc group_test.cc member.cc position_test.cc
  DEPS glog::glog GTest::gmock GTest::gtest GTest::gtest_main Threads::Threads ${GNEISS_RDKAFKA})
target_include_directories(compat_librdkafka PRIVATE ${CMAKE_CURRENT_SOURCE_DIR})
if(GNEISS_SANITIZE MATCHES "thread")
  # librdkafka starts C11 threads, which ThreadSanitizer does not intercept, and crashes in.
  set_target_properties(compat_librdkafka PROPERTIES DISABLE_PRECOMPILE_HEADERS ON)
  target_compile_options(compat_librdkafka PRIVATE -fno-sanitize=thread)
  target_link_options(compat_librdkafka PRIVATE -fno-sanitize=thread)
endif()
