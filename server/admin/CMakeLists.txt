# What operators see of the broker: the admin routes, metrics and client telemetry.
add_subdirectory(metrics)
add_subdirectory(telemetry)

target_sources(gneiss_server PRIVATE
  ${CMAKE_CURRENT_SOURCE_DIR}/pages.cc
  ${CMAKE_CURRENT_SOURCE_DIR}/readiness.cc)

gneiss_test(admin_test
  SOURCES pages_test.cc
  DEPS gneiss_server gneiss_engine_testing)
