# What is counted while requests are served, one set for each event loop.
target_sources(gneiss_server PRIVATE
  ${CMAKE_CURRENT_SOURCE_DIR}/loop_metrics.cc)
