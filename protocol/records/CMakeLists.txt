# SPDX-License-Identifier: Apache-2.0
# Record batches: the format, its codecs, and what a broker checks before it appends one.
gneiss_library(gneiss_records
  SOURCES
    batch_builder.cc codec_gzip.cc codec_lz4.cc codec_snappy.cc codec_zstd.cc compression.cc
    control_record.cc event_headers.cc record_batch.cc record_iterator.cc record_layout.cc
    gzip_member.cc record_times.cc validate.cc
  DEPS gneiss_base ZLIB::ZLIB Snappy::snappy ${GNEISS_LZ4} zstd::zstd)

gneiss_test(records_test
  SOURCES
    event_headers_test.cc gzip_member_test.cc
    batch_builder_test.cc compression_test.cc record_batch_test.cc record_iterator_test.cc
    record_times_test.cc stored_batch_test.cc validate_test.cc varint_test.cc
  DEPS gneiss_records)

if(GNEISS_TESTS)
  gneiss_test_program(dump_batches LONG SOURCES testing/dump_batches.cc DEPS gneiss_records)
  add_test(NAME java_batches
    COMMAND nice ${Python3_EXECUTABLE} -B ${CMAKE_CURRENT_SOURCE_DIR}/testing/java_batches_test.py
      $<TARGET_FILE:dump_batches> ${PROJECT_BINARY_DIR})
  set_tests_properties(java_batches PROPERTIES TIMEOUT 1800 SKIP_RETURN_CODE 77)
  gneiss_long_test(java_batches 40)
endif()
