# What the schema formats share: their interface, their limits and a JSON value.
gneiss_library(gneiss_registry_schema COLD SOURCES json.cc json_parser.cc schema.cc
  DEPS gneiss_common gneiss_json)
