# What every folder of the server may use: bounds, texts, Kafka's error codes.
target_sources(gneiss_server PRIVATE
  ${CMAKE_CURRENT_SOURCE_DIR}/address_range.cc
  ${CMAKE_CURRENT_SOURCE_DIR}/address_text.cc
  ${CMAKE_CURRENT_SOURCE_DIR}/burst_log.cc
  ${CMAKE_CURRENT_SOURCE_DIR}/error_mapping.cc
  ${CMAKE_CURRENT_SOURCE_DIR}/security_protocol.cc
  ${CMAKE_CURRENT_SOURCE_DIR}/text.cc
  ${CMAKE_CURRENT_SOURCE_DIR}/version.cc)
set_source_files_properties(${CMAKE_CURRENT_SOURCE_DIR}/version.cc
  TARGET_DIRECTORY gneiss_server
  PROPERTIES COMPILE_DEFINITIONS GNEISS_VERSION="${PROJECT_VERSION}")

gneiss_test(server_base_test SOURCES burst_log_test.cc DEPS gneiss_server)
