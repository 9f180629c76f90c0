# base <- wire <- {records, messages}

gneiss_library(gneiss_base
  SOURCES base/base64.cc base/clock.cc base/crc32c.cc base/fragment.cc base/guarded_clock.cc
          base/hex.cc base/lost_pages.cc base/utc_text.cc
          base/disk_wait.cc base/java_double.cc base/json_string.cc base/process_limits.cc
          base/nearest_name.cc base/pages.cc base/process_memory.cc base/result.cc base/text.cc
          base/page_tables.cc base/unmap.cc base/utf8.cc base/uuid.cc base/worker.cc
  DEPS glog::glog ${GNEISS_ISAL} OpenSSL::Crypto Threads::Threads)

gneiss_test(base_test
  SOURCES base/base64_test.cc base/crc32c_test.cc base/process_memory_test.cc base/text_test.cc
          base/backoff_test.cc base/guarded_clock_test.cc base/utf8_test.cc base/worker_test.cc
          base/json_string_test.cc base/mutex_test.cc base/utc_text_test.cc
  DEPS gneiss_base)

# What stands around the messages: frames, headers, the numbers of APIs and errors.
gneiss_library(gneiss_frame
  SOURCES error_codes.cc frame.cc
  DEPS gneiss_wire)
gneiss_test(frame_test
  SOURCES frame_test.cc
  DEPS gneiss_frame)

if(GNEISS_TESTS)
  gneiss_library(gneiss_fuzz_replay SOURCES fuzz/replay_main.cc)
  gneiss_build_for_long_tests(gneiss_fuzz_replay)
endif()

add_subdirectory(wire)
add_subdirectory(gen)
add_subdirectory(records)
add_subdirectory(fuzz)
