# The Kafka client of the upstream cluster: settings, metadata, connections and counters.
target_sources(gneiss_server_cold PRIVATE
  ${CMAKE_CURRENT_SOURCE_DIR}/problem_log.cc
  ${CMAKE_CURRENT_SOURCE_DIR}/msk_login.cc
  ${CMAKE_CURRENT_SOURCE_DIR}/upstream_route.cc
  ${CMAKE_CURRENT_SOURCE_DIR}/upstream_brokers.cc
  ${CMAKE_CURRENT_SOURCE_DIR}/upstream_client.cc
  ${CMAKE_CURRENT_SOURCE_DIR}/upstream_config.cc
  ${CMAKE_CURRENT_SOURCE_DIR}/upstream_connection.cc
  ${CMAKE_CURRENT_SOURCE_DIR}/upstream_metrics.cc)

gneiss_test(upstream_client_test
  SOURCES upstream_brokers_test.cc upstream_client_test.cc upstream_config_test.cc
          upstream_metrics_test.cc
  DEPS gneiss_server_testing)
