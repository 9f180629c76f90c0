# The command line, and what the program does besides serving: health, snapshots, repair.
add_subdirectory(container)

target_sources(gneiss_server_cold PRIVATE
  ${CMAKE_CURRENT_SOURCE_DIR}/bucket_command.cc
  ${CMAKE_CURRENT_SOURCE_DIR}/data_owner.cc
  ${CMAKE_CURRENT_SOURCE_DIR}/flush_command.cc
  ${CMAKE_CURRENT_SOURCE_DIR}/health_check.cc
  ${CMAKE_CURRENT_SOURCE_DIR}/quorum_commands.cc
  ${CMAKE_CURRENT_SOURCE_DIR}/node_config.cc
  ${CMAKE_CURRENT_SOURCE_DIR}/repair_command.cc
  ${CMAKE_CURRENT_SOURCE_DIR}/set_aside_command.cc
  ${CMAKE_CURRENT_SOURCE_DIR}/slow_work.cc
  ${CMAKE_CURRENT_SOURCE_DIR}/snapshot_command.cc
  ${CMAKE_CURRENT_SOURCE_DIR}/stop_request.cc
  ${CMAKE_CURRENT_SOURCE_DIR}/throw_away_copy.cc)

gneiss_test(commands_test
  SOURCES container/container_settings_test.cc container/container_setup_test.cc
          container/host_gateway_test.cc container/image_secrets_test.cc repair_command_test.cc
          snapshot_command_test.cc
  DEPS gneiss_server gneiss_engine_testing
  DEFINITIONS GNEISS_IMAGE_FILES="${PROJECT_SOURCE_DIR}/packaging/image")
gneiss_test(command_line_test
  SOURCES command_line_test.cc
  DEPS gneiss_server_testing
  NEEDS gneiss)
