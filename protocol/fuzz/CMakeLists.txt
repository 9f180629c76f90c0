# SPDX-License-Identifier: Apache-2.0
# One program per decoder; see gneiss_fuzzer. What is here is built only for tests, and not under
# ThreadSanitizer: decoders have no threads, and its operator new cannot be replaced by ours.
if(NOT GNEISS_TESTS OR GNEISS_SANITIZE STREQUAL "thread")
  return()
endif()

gneiss_library(gneiss_fuzz
  SOURCES allocations.cc)
gneiss_build_for_long_tests(gneiss_fuzz)

gneiss_fuzzer(fuzz_frame
  SOURCES fuzz_frame.cc
  CORPUS ${CMAKE_CURRENT_SOURCE_DIR}/corpus/fuzz_frame
  DEPS gneiss_fuzz gneiss_frame gneiss_message_cases)
gneiss_fuzzer(fuzz_messages
  SOURCES fuzz_messages.cc
  CORPUS ${CMAKE_CURRENT_SOURCE_DIR}/corpus/fuzz_messages
  DEPS gneiss_fuzz gneiss_message_cases)
gneiss_fuzzer(fuzz_record_batch
  SOURCES fuzz_record_batch.cc
  CORPUS ${CMAKE_CURRENT_SOURCE_DIR}/corpus/fuzz_record_batch
  DEPS gneiss_fuzz gneiss_records)
gneiss_fuzzer(fuzz_compressed_block
  SOURCES fuzz_compressed_block.cc
  CORPUS ${CMAKE_CURRENT_SOURCE_DIR}/corpus/fuzz_compressed_block
  DEPS gneiss_fuzz gneiss_records)
