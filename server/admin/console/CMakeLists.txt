# The web console and its JSON API.
file(GLOB assets CONFIGURE_DEPENDS web/*.html web/*.js web/*.css web/*.svg)
set(assets_source ${CMAKE_CURRENT_BINARY_DIR}/console_assets.cc)
add_custom_command(OUTPUT ${assets_source}
  COMMAND Python3::Interpreter ${CMAKE_CURRENT_SOURCE_DIR}/embed_assets.py
          ${assets_source} ${CMAKE_CURRENT_SOURCE_DIR}/web ${assets}
  DEPENDS embed_assets.py ${assets}
  VERBATIM)
# A library of its own, so that a change to the pages compiles nothing else.
add_library(gneiss_console_assets STATIC ${assets_source})
target_link_libraries(gneiss_server_cold PRIVATE gneiss_console_assets)

target_sources(gneiss_server_cold PRIVATE
  ${CMAKE_CURRENT_SOURCE_DIR}/console_config.cc
  ${CMAKE_CURRENT_SOURCE_DIR}/console_guard.cc)

target_sources(gneiss_server_cold PRIVATE
  ${CMAKE_CURRENT_SOURCE_DIR}/field_filter.cc
  ${CMAKE_CURRENT_SOURCE_DIR}/field_format.cc
  ${CMAKE_CURRENT_SOURCE_DIR}/json_api.cc
  ${CMAKE_CURRENT_SOURCE_DIR}/key_encodings.cc
  ${CMAKE_CURRENT_SOURCE_DIR}/key_lookup.cc
  ${CMAKE_CURRENT_SOURCE_DIR}/waiting_records.cc
  ${CMAKE_CURRENT_SOURCE_DIR}/paging.cc
  ${CMAKE_CURRENT_SOURCE_DIR}/record_decoder.cc
  ${CMAKE_CURRENT_SOURCE_DIR}/record_filter.cc
  ${CMAKE_CURRENT_SOURCE_DIR}/record_json.cc
  ${CMAKE_CURRENT_SOURCE_DIR}/record_produce.cc
  ${CMAKE_CURRENT_SOURCE_DIR}/record_query.cc
  ${CMAKE_CURRENT_SOURCE_DIR}/record_read.cc
  ${CMAKE_CURRENT_SOURCE_DIR}/record_routes.cc
  ${CMAKE_CURRENT_SOURCE_DIR}/record_scan.cc
  ${CMAKE_CURRENT_SOURCE_DIR}/schema_encoder.cc
  ${CMAKE_CURRENT_SOURCE_DIR}/schema_registration.cc
  ${CMAKE_CURRENT_SOURCE_DIR}/schema_routes.cc)

gneiss_test(console_records_test
  SOURCES record_filter_test.cc record_scan_test.cc
  DEPS gneiss_server gneiss_engine_testing)

add_subdirectory(overview)
