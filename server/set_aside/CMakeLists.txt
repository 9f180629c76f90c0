# `gneiss set-aside`: lists, restores and purges the records that the engine has set aside.
target_sources(gneiss_server_cold PRIVATE
  ${CMAKE_CURRENT_SOURCE_DIR}/catalog.cc
  ${CMAKE_CURRENT_SOURCE_DIR}/restore.cc
  ${CMAKE_CURRENT_SOURCE_DIR}/restored_batches.cc
  ${CMAKE_CURRENT_SOURCE_DIR}/set_aside_service.cc)

gneiss_test(set_aside_test
  SOURCES set_aside_test.cc
  DEPS gneiss_server_testing)
