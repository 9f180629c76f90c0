# Schema ids in records, for validation, the console, seeds and `gneiss export`.
gneiss_library(gneiss_registry_serde SOURCES schema_id.cc DEPS gneiss_registry_store gneiss_records)
target_link_libraries(gneiss_server PRIVATE gneiss_registry_serde)
