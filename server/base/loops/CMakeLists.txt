# Event loops, storage threads, and the ways between them.
target_sources(gneiss_server PRIVATE
  ${CMAKE_CURRENT_SOURCE_DIR}/asio.cc
  ${CMAKE_CURRENT_SOURCE_DIR}/commit_relay.cc
  ${CMAKE_CURRENT_SOURCE_DIR}/event_loop.cc
  ${CMAKE_CURRENT_SOURCE_DIR}/live_tasks.cc
  ${CMAKE_CURRENT_SOURCE_DIR}/pause_detector.cc)

gneiss_test(loops_test
  SOURCES commit_relay_test.cc pause_detector_test.cc storage_pool_test.cc
  DEPS gneiss_server)
