# Event loops, storage threads, and the ways between them.
target_sources(gneiss_server PRIVATE
  await_callback.cc
  block_on.cc
  bulk_queue.cc
  client_presence.cc
  fair_queue.cc
  work_queue.cc
  work_queues.cc
  ${CMAKE_CURRENT_SOURCE_DIR}/commit_relay.cc
  ${CMAKE_CURRENT_SOURCE_DIR}/event_loop.cc
  ${CMAKE_CURRENT_SOURCE_DIR}/live_tasks.cc
  ${CMAKE_CURRENT_SOURCE_DIR}/pause_detector.cc)

gneiss_library(gneiss_asio SOURCES asio.cc DEPS gneiss_base Boost::boost OpenSSL::SSL)
target_compile_definitions(gneiss_asio PUBLIC ${GNEISS_ASIO_DEFINITIONS})
target_link_libraries(gneiss_server PUBLIC gneiss_asio)

gneiss_test(loops_test
  SOURCES bulk_queue_test.cc commit_relay_test.cc fair_queue_test.cc pause_detector_test.cc
    work_queue_test.cc
  DEPS gneiss_server)
