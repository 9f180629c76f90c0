# SPDX-License-Identifier: Apache-2.0
target_sources(gneiss_server_cold PRIVATE
  ${CMAKE_CURRENT_SOURCE_DIR}/anonymous_metrics.cc
  ${CMAKE_CURRENT_SOURCE_DIR}/broker_metrics.cc
  ${CMAKE_CURRENT_SOURCE_DIR}/cluster_metrics.cc
  ${CMAKE_CURRENT_SOURCE_DIR}/group_lag.cc
  ${CMAKE_CURRENT_SOURCE_DIR}/group_metrics.cc
  ${CMAKE_CURRENT_SOURCE_DIR}/loop_lag.cc
  ${CMAKE_CURRENT_SOURCE_DIR}/disk_scrape.cc
  ${CMAKE_CURRENT_SOURCE_DIR}/metric_families.cc
  ${CMAKE_CURRENT_SOURCE_DIR}/partition_metrics.cc
  ${CMAKE_CURRENT_SOURCE_DIR}/process_metrics.cc
  ${CMAKE_CURRENT_SOURCE_DIR}/queue_metrics.cc
  ${CMAKE_CURRENT_SOURCE_DIR}/replication_metrics.cc
  ${CMAKE_CURRENT_SOURCE_DIR}/request_metrics.cc
  ${CMAKE_CURRENT_SOURCE_DIR}/security_metrics.cc
  ${CMAKE_CURRENT_SOURCE_DIR}/share_metrics.cc
  ${CMAKE_CURRENT_SOURCE_DIR}/storage_metrics.cc
  ${CMAKE_CURRENT_SOURCE_DIR}/transaction_metrics.cc
  ${CMAKE_CURRENT_SOURCE_DIR}/upstream_link_metrics.cc)
target_link_libraries(gneiss_server_cold PRIVATE prometheus-cpp::core)

gneiss_test(server_metrics_test
  SOURCES broker_metrics_test.cc request_metrics_test.cc storage_metrics_test.cc
  DEPS gneiss_server_testing prometheus-cpp::core
  DEFINITIONS METRICS_PAGE="${PROJECT_SOURCE_DIR}/docs/metrics.md")
