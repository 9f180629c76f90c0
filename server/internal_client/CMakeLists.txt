# A Kafka client inside the broker, for the console, seeds, restores and dead letters.
target_sources(gneiss_server_cold PRIVATE
  ${CMAKE_CURRENT_SOURCE_DIR}/local_requests.cc
  ${CMAKE_CURRENT_SOURCE_DIR}/request_sender.cc)

gneiss_test(internal_client_test SOURCES internal_client_test.cc DEPS gneiss_server_testing)
