# What every folder of the server may use: bounds, texts, Kafka's error codes.
target_sources(gneiss_server PRIVATE
  ${CMAKE_CURRENT_SOURCE_DIR}/address_range.cc
  ${CMAKE_CURRENT_SOURCE_DIR}/address_text.cc
  ${CMAKE_CURRENT_SOURCE_DIR}/burst_log.cc
  ${CMAKE_CURRENT_SOURCE_DIR}/error_mapping.cc
  ${CMAKE_CURRENT_SOURCE_DIR}/response_memory.cc)

# The part that clients need too: without Asio and the engine.
gneiss_library(gneiss_common
  SOURCES host_port.cc read_file.cc security_protocol.cc system_cas.cc text.cc version.cc
  DEPS gneiss_base)
set_source_files_properties(version.cc
  PROPERTIES COMPILE_DEFINITIONS GNEISS_VERSION="${PROJECT_VERSION}")
target_link_libraries(gneiss_server PUBLIC gneiss_common)

gneiss_test(server_base_test SOURCES burst_log_test.cc system_cas_test.cc
  DEPS gneiss_server gneiss_engine_testing)
