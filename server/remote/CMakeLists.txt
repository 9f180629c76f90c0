# Tiered storage: its settings, and the S3 store. libcurl and Expat are loaded at run time.
target_sources(gneiss_server_cold PRIVATE
  ${CMAKE_CURRENT_SOURCE_DIR}/s3_client.cc
  ${CMAKE_CURRENT_SOURCE_DIR}/s3_store.cc
  ${CMAKE_CURRENT_SOURCE_DIR}/store_settings.cc
  ${CMAKE_CURRENT_SOURCE_DIR}/tiered_storage.cc
  ${CMAKE_CURRENT_SOURCE_DIR}/xml_texts.cc)
target_link_libraries(gneiss_server_cold PRIVATE OpenSSL::Crypto)

gneiss_test(remote_settings_test SOURCES store_settings_test.cc DEPS gneiss_server)
