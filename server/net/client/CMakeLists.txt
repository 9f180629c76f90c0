# The Kafka client of brokers, upstream and the tools. It does not link the engine.
gneiss_library(gneiss_client
  SOURCES api_versions.cc blocking_client.cc input_waiter.cc interrupter.cc peer_connection.cc
          route.cc secure_client.cc stall_timer.cc calls/fetch.cc calls/produce.cc
  DEPS gneiss_credentials gneiss_common gneiss_messages gneiss_frame gneiss_records)
# Its settings, and the calls that carry no records.
gneiss_library(gneiss_client_cold PART_OF gneiss_client_support
  SOURCES client_credentials.cc client_properties.cc credential_source.cc metadata_cache.cc
          oauthbearer_login.cc token_endpoint.cc calls/create_topics.cc calls/find_coordinator.cc
          calls/list_offsets.cc calls/metadata.cc calls/offset_commit.cc calls/offset_fetch.cc
  DEPS gneiss_client gneiss_http_client gneiss_json)
target_link_libraries(gneiss_server PUBLIC gneiss_client gneiss_client_cold)

# What only a broker adds: finding the active controller, credentials from listener settings.
target_sources(gneiss_server_cold PRIVATE
  ${CMAKE_CURRENT_SOURCE_DIR}/active_controller.cc
  ${CMAKE_CURRENT_SOURCE_DIR}/controller_channel.cc
  ${CMAKE_CURRENT_SOURCE_DIR}/peer_security.cc
  ${CMAKE_CURRENT_SOURCE_DIR}/quorum_calls.cc)

gneiss_test(peers_test
  SOURCES api_versions_test.cc blocking_client_test.cc client_properties_test.cc peers_test.cc
          peer_security_test.cc calls_test.cc route_test.cc token_endpoint_test.cc
  DEPS gneiss_server_testing)
if(GNEISS_TESTS)
  add_test(NAME newer_fields_test
    COMMAND ${Python3_EXECUTABLE} -B ${CMAKE_CURRENT_SOURCE_DIR}/newer_fields_test.py)
endif()
