# The Schema Registry.
add_subdirectory(schema)
add_subdirectory(avro)
add_subdirectory(protobuf)
add_subdirectory(json_schema)
add_subdirectory(formats)
add_subdirectory(store)
add_subdirectory(service)
add_subdirectory(rest)
