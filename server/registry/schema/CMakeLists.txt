# What the schema formats share: their interface, their limits and a JSON value.
gneiss_library(gneiss_registry_schema SOURCES json.cc json_parser.cc schema.cc
  DEPS gneiss_common gneiss_json)
# Not COLD: each stored schema passes through this code at startup.
