# Connections that this broker opens to the other nodes of its cluster.
target_sources(gneiss_server PRIVATE
  ${CMAKE_CURRENT_SOURCE_DIR}/active_controller.cc
  ${CMAKE_CURRENT_SOURCE_DIR}/controller_channel.cc
  ${CMAKE_CURRENT_SOURCE_DIR}/peer_connection.cc
  ${CMAKE_CURRENT_SOURCE_DIR}/peer_security.cc
  ${CMAKE_CURRENT_SOURCE_DIR}/quorum_calls.cc)

gneiss_test(peers_test
  SOURCES peers_test.cc peer_security_test.cc
  DEPS gneiss_server_testing)
