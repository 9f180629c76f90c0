# The offsets that a broker commits itself: cursors, and positions copied from upstream.
target_sources(gneiss_server_cold PRIVATE
  ${CMAKE_CURRENT_SOURCE_DIR}/broker_offsets.cc
  ${CMAKE_CURRENT_SOURCE_DIR}/cursor_retention.cc)

gneiss_test(upstream_offsets_test
  SOURCES broker_offsets_test.cc
  DEPS gneiss_server_testing)
