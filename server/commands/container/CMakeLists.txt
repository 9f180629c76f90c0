# The conventions of Kafka's container images: their variables, files and secrets.
target_sources(gneiss_server_cold PRIVATE
  ${CMAKE_CURRENT_SOURCE_DIR}/bash.cc
  ${CMAKE_CURRENT_SOURCE_DIR}/container_settings.cc
  ${CMAKE_CURRENT_SOURCE_DIR}/container_setup.cc
  ${CMAKE_CURRENT_SOURCE_DIR}/host_gateway.cc
  ${CMAKE_CURRENT_SOURCE_DIR}/ignored_input.cc
  ${CMAKE_CURRENT_SOURCE_DIR}/image_files.cc
  ${CMAKE_CURRENT_SOURCE_DIR}/image_secrets.cc
  ${CMAKE_CURRENT_SOURCE_DIR}/image_variables.cc)
