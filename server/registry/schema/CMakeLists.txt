# What the schema formats share: their interface, their limits, JSON, decimals and times.
gneiss_library(gneiss_registry_schema PART_OF gneiss_schemas
  SOURCES decimal.cc iso_time.cc json.cc json_parser.cc schema.cc
  DEPS gneiss_common gneiss_json ${GNEISS_RE2})
