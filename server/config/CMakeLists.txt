# Settings: the schema, server.properties, what is in force and how it may change. No sockets.
target_sources(gneiss_server_cold PRIVATE
  ${CMAKE_CURRENT_SOURCE_DIR}/authorizer_config.cc
  ${CMAKE_CURRENT_SOURCE_DIR}/broker_change.cc
  ${CMAKE_CURRENT_SOURCE_DIR}/broker_config_parser.cc
  ${CMAKE_CURRENT_SOURCE_DIR}/broker_listeners.cc
  ${CMAKE_CURRENT_SOURCE_DIR}/broker_rules.cc
  ${CMAKE_CURRENT_SOURCE_DIR}/client_metrics_config.cc
  ${CMAKE_CURRENT_SOURCE_DIR}/config_change.cc
  ${CMAKE_CURRENT_SOURCE_DIR}/config_records.cc
  ${CMAKE_CURRENT_SOURCE_DIR}/controller_config.cc
  ${CMAKE_CURRENT_SOURCE_DIR}/effective_config.cc
  ${CMAKE_CURRENT_SOURCE_DIR}/protective_settings.cc
  ${CMAKE_CURRENT_SOURCE_DIR}/replication_defaults.cc
  ${CMAKE_CURRENT_SOURCE_DIR}/unread_settings.cc
  ${CMAKE_CURRENT_SOURCE_DIR}/group_config.cc
  ${CMAKE_CURRENT_SOURCE_DIR}/ignored_protections.cc
  ${CMAKE_CURRENT_SOURCE_DIR}/listener_config.cc
  ${CMAKE_CURRENT_SOURCE_DIR}/log_dirs.cc
  ${CMAKE_CURRENT_SOURCE_DIR}/log_levels.cc
  ${CMAKE_CURRENT_SOURCE_DIR}/near_misses.cc
  ${CMAKE_CURRENT_SOURCE_DIR}/open_listeners.cc
  ${CMAKE_CURRENT_SOURCE_DIR}/per_ip_overrides.cc
  ${CMAKE_CURRENT_SOURCE_DIR}/quorum_config.cc
  ${CMAKE_CURRENT_SOURCE_DIR}/replication_limits.cc
  ${CMAKE_CURRENT_SOURCE_DIR}/security_keys.cc
  ${CMAKE_CURRENT_SOURCE_DIR}/served_check.cc
  ${CMAKE_CURRENT_SOURCE_DIR}/standalone_warning.cc
  ${CMAKE_CURRENT_SOURCE_DIR}/event_topics.cc
  ${CMAKE_CURRENT_SOURCE_DIR}/tiering_rules.cc
  ${CMAKE_CURRENT_SOURCE_DIR}/setting_hints.cc)
target_link_libraries(gneiss_server_cold PRIVATE ${GNEISS_RE2})

# Types, defaults and ranges of settings, for the broker and its tools.
gneiss_library(gneiss_config_schema PART_OF gneiss_client_support
  SOURCES broker_keys.cc config_schema.cc copied_configs.cc group_keys.cc listener_settings.cc
          share_keys.cc topic_keys.cc upstream_keys.cc
  DEPS gneiss_common gneiss_messages gneiss_frame)
target_link_libraries(gneiss_server PUBLIC gneiss_config_schema)

# Properties files and config providers, for the broker and its tools.
gneiss_library(gneiss_properties PART_OF gneiss_client_support
  SOURCES config_providers.cc process_roles.cc properties_file.cc
  DEPS gneiss_common gneiss_messages gneiss_frame ${GNEISS_RE2})
target_link_libraries(gneiss_server PUBLIC gneiss_properties)

gneiss_test(config_test
  SOURCES broker_config_parser_test.cc config_change_test.cc config_providers_test.cc
          config_schema_test.cc controller_config_test.cc effective_config_test.cc group_config_test.cc
          listener_config_test.cc listener_settings_test.cc log_dirs_test.cc log_levels_test.cc
          properties_file_test.cc quorum_config_test.cc setting_hints_test.cc
    unread_settings_test.cc
  DEPS gneiss_server gneiss_engine_testing)
