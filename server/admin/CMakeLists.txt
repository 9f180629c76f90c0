# What operators see of the broker: the admin routes, metrics and client telemetry.
add_subdirectory(console)
add_subdirectory(history)
add_subdirectory(metrics)
add_subdirectory(telemetry)

target_sources(gneiss_server_cold PRIVATE
  ${CMAKE_CURRENT_SOURCE_DIR}/console.cc
  ${CMAKE_CURRENT_SOURCE_DIR}/pages.cc
  ${CMAKE_CURRENT_SOURCE_DIR}/readiness.cc)

gneiss_test(admin_test
  SOURCES console/console_guard_test.cc console_test.cc pages_test.cc
  DEPS gneiss_server_testing gneiss_engine_testing)
