# A Kafka client inside the broker, for the console and for seeds.
target_sources(gneiss_server_cold PRIVATE
  ${CMAKE_CURRENT_SOURCE_DIR}/local_requests.cc
  ${CMAKE_CURRENT_SOURCE_DIR}/remote_request.cc
  ${CMAKE_CURRENT_SOURCE_DIR}/request_sender.cc)
