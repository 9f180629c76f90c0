# The receiver of the metrics that clients push (KIP-714).
target_sources(gneiss_server_cold PRIVATE
  ${CMAKE_CURRENT_SOURCE_DIR}/client_instances.cc
  ${CMAKE_CURRENT_SOURCE_DIR}/client_metric_board.cc
  ${CMAKE_CURRENT_SOURCE_DIR}/client_telemetry.cc
  ${CMAKE_CURRENT_SOURCE_DIR}/otlp_metrics.cc)
target_link_libraries(gneiss_server_cold PRIVATE gneiss_registry_protobuf)  # for its libprotobuf

gneiss_test(telemetry_test
  SOURCES client_instances_test.cc client_metric_board_test.cc otlp_metrics_test.cc
  DEPS gneiss_server)
