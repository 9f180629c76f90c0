# The Kafka client of peers, the health check and the tools. It links neither the engine nor Asio.
gneiss_library(gneiss_client
  SOURCES api_versions.cc blocking_client.cc client_credentials.cc client_properties.cc
          interrupter.cc oauthbearer_login.cc peer_connection.cc secure_client.cc stall_timer.cc
  DEPS gneiss_json gneiss_credentials gneiss_common gneiss_messages gneiss_frame)
target_link_libraries(gneiss_server PUBLIC gneiss_client)

# What only a broker adds: finding the active controller, credentials from listener settings.
target_sources(gneiss_server PRIVATE
  ${CMAKE_CURRENT_SOURCE_DIR}/active_controller.cc
  ${CMAKE_CURRENT_SOURCE_DIR}/controller_channel.cc
  ${CMAKE_CURRENT_SOURCE_DIR}/peer_security.cc
  ${CMAKE_CURRENT_SOURCE_DIR}/quorum_calls.cc)

gneiss_test(peers_test
  SOURCES api_versions_test.cc blocking_client_test.cc client_properties_test.cc peers_test.cc
          peer_security_test.cc
  DEPS gneiss_server_testing)
