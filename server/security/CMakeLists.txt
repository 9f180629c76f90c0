# Who a client is: TLS, SASL, and the settings of both. No sockets.
target_sources(gneiss_server PRIVATE
  ${CMAKE_CURRENT_SOURCE_DIR}/sasl_session.cc
  ${CMAKE_CURRENT_SOURCE_DIR}/tls_stream.cc)
target_sources(gneiss_server_cold PRIVATE
  ${CMAKE_CURRENT_SOURCE_DIR}/authentication_log.cc
  ${CMAKE_CURRENT_SOURCE_DIR}/bearer_tokens.cc
  ${CMAKE_CURRENT_SOURCE_DIR}/certificate_hosts.cc
  ${CMAKE_CURRENT_SOURCE_DIR}/client_certificate.cc
  ${CMAKE_CURRENT_SOURCE_DIR}/distinguished_name.cc
  ${CMAKE_CURRENT_SOURCE_DIR}/kerberos_name_rules.cc
  ${CMAKE_CURRENT_SOURCE_DIR}/kerberos_service.cc
  ${CMAKE_CURRENT_SOURCE_DIR}/listener_security.cc
  ${CMAKE_CURRENT_SOURCE_DIR}/login_watch.cc
  ${CMAKE_CURRENT_SOURCE_DIR}/principal_rules.cc
  ${CMAKE_CURRENT_SOURCE_DIR}/sasl_exchange.cc
  ${CMAKE_CURRENT_SOURCE_DIR}/sasl_settings.cc
  ${CMAKE_CURRENT_SOURCE_DIR}/static_settings.cc
  ${CMAKE_CURRENT_SOURCE_DIR}/tls_changes.cc
  ${CMAKE_CURRENT_SOURCE_DIR}/tls_context.cc
  ${CMAKE_CURRENT_SOURCE_DIR}/token_logins.cc
  ${CMAKE_CURRENT_SOURCE_DIR}/watched_files.cc)
# Boost.JSON, for the broker and its tools.
gneiss_library(gneiss_json COLD SOURCES json_library.cc DEPS Boost::boost)
target_link_libraries(gneiss_server PRIVATE gneiss_json OpenSSL::SSL OpenSSL::Crypto)

# Key stores, JAAS, SCRAM and Kerberos, for listeners and clients. MIT's library is loaded at run time.
gneiss_library(gneiss_credentials PART_OF gneiss_client_support
  SOURCES first_users.cc hashes.cc jaas_config.cc java_key_store.cc key_store.cc scram.cc
          scram_user.cc tls_settings_reader.cc tls_setup.cc
          gss_context.cc kerberos_client.cc kerberos_login.cc
  DEPS gneiss_config_schema gneiss_common gneiss_messages gneiss_frame OpenSSL::SSL OpenSSL::Crypto)
target_link_libraries(gneiss_server PUBLIC gneiss_credentials)

gneiss_test(security_test
  SOURCES bearer_tokens_test.cc distinguished_name_test.cc first_users_test.cc jaas_config_test.cc
          key_store_test.cc principal_rules_test.cc sasl_exchange_test.cc sasl_session_test.cc
          sasl_settings_test.cc scram_test.cc scram_user_test.cc tls_context_test.cc
          kerberos_login_test.cc kerberos_name_rules_test.cc login_watch_test.cc
  DEPS gneiss_server_testing)
if(NOT GNEISS_SANITIZE STREQUAL "thread")  # readers have no threads
  gneiss_fuzzer(fuzz_sasl
    SOURCES fuzz/fuzz_sasl.cc
    CORPUS ${CMAKE_CURRENT_SOURCE_DIR}/fuzz/corpus/fuzz_sasl
    DEPS gneiss_server)
  # Keys are slow to read.
  gneiss_fuzzer(fuzz_key_store
    SOURCES fuzz/fuzz_key_store.cc
    CORPUS ${CMAKE_CURRENT_SOURCE_DIR}/fuzz/corpus/fuzz_key_store
    RUNS 20000
    DEPS gneiss_server)
  gneiss_fuzzer(fuzz_tokens
    SOURCES fuzz/fuzz_tokens.cc
    CORPUS ${CMAKE_CURRENT_SOURCE_DIR}/fuzz/corpus/fuzz_tokens
    RUNS 50000
    DEPS gneiss_server)
endif()
