# Tiered storage: settings, catalog, restore and S3. libcurl and Expat are loaded at run time.
target_sources(gneiss_server_cold PRIVATE
  ${CMAKE_CURRENT_SOURCE_DIR}/catalog_metadata.cc
  ${CMAKE_CURRENT_SOURCE_DIR}/restore.cc
  ${CMAKE_CURRENT_SOURCE_DIR}/restored_logs.cc
  ${CMAKE_CURRENT_SOURCE_DIR}/aws/s3_client.cc
  ${CMAKE_CURRENT_SOURCE_DIR}/aws/s3_credentials.cc
  ${CMAKE_CURRENT_SOURCE_DIR}/aws/s3_signature.cc
  ${CMAKE_CURRENT_SOURCE_DIR}/s3_store.cc
  ${CMAKE_CURRENT_SOURCE_DIR}/store_settings.cc
  ${CMAKE_CURRENT_SOURCE_DIR}/tiered_storage.cc
  ${CMAKE_CURRENT_SOURCE_DIR}/aws/xml_texts.cc)
target_link_libraries(gneiss_server_cold PRIVATE OpenSSL::Crypto)

gneiss_test(remote_test
  SOURCES catalog_metadata_test.cc aws/s3_credentials_test.cc s3_store_test.cc store_settings_test.cc
  DEPS gneiss_server)
gneiss_fuzzer(fuzz_s3_responses
  SOURCES fuzz/fuzz_s3_responses.cc
  CORPUS ${CMAKE_CURRENT_SOURCE_DIR}/fuzz/corpus RUNS 5000
  DEPS gneiss_server)
