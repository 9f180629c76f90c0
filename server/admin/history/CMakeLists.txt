# A key's history over HTTP, for applications.
target_sources(gneiss_server_cold PRIVATE ${CMAKE_CURRENT_SOURCE_DIR}/history_api.cc)

gneiss_test(history_test SOURCES broker_turns_test.cc DEPS gneiss_server)
