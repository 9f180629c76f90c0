# SPDX-License-Identifier: Apache-2.0
# The REST API of the Schema Registry. Its unit tests are in registry_service_test.
target_sources(gneiss_server_cold PRIVATE
  ${CMAKE_CURRENT_SOURCE_DIR}/call.cc
  ${CMAKE_CURRENT_SOURCE_DIR}/config_routes.cc
  ${CMAKE_CURRENT_SOURCE_DIR}/http_conventions.cc
  ${CMAKE_CURRENT_SOURCE_DIR}/rest_server.cc
  ${CMAKE_CURRENT_SOURCE_DIR}/route_runner.cc
  ${CMAKE_CURRENT_SOURCE_DIR}/schema_routes.cc
  ${CMAKE_CURRENT_SOURCE_DIR}/server_routes.cc
  ${CMAKE_CURRENT_SOURCE_DIR}/subject_routes.cc)

gneiss_fuzzer(fuzz_rest
  SOURCES fuzz/fuzz_rest.cc
  CORPUS ${CMAKE_CURRENT_SOURCE_DIR}/fuzz/corpus RUNS 3000
  DEPS gneiss_server)
