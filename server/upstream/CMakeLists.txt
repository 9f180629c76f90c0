# Caching, mirroring and forwarding for an upstream Kafka cluster.
target_sources(gneiss_server_cold PRIVATE
  ${CMAKE_CURRENT_SOURCE_DIR}/led_links.cc
  ${CMAKE_CURRENT_SOURCE_DIR}/read_through.cc
  ${CMAKE_CURRENT_SOURCE_DIR}/unlinked_cache.cc
  ${CMAKE_CURRENT_SOURCE_DIR}/upstream.cc)

add_subdirectory(client)
add_subdirectory(forward)
add_subdirectory(mirror)
add_subdirectory(offsets)
add_subdirectory(proxy)
add_subdirectory(topics)

gneiss_fuzzer(fuzz_upstream
  SOURCES fuzz/fuzz_upstream.cc
  CORPUS ${CMAKE_CURRENT_SOURCE_DIR}/fuzz/corpus
  RUNS 50000
  DEPS gneiss_server)
