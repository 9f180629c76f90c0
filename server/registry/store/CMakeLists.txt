# The registry's state, the records that it is built from, and the rules of the API. No I/O.
gneiss_library(gneiss_registry_store PART_OF gneiss_schemas
  SOURCES compatibility.cc decisions.cc entry.cc lookup.cc members.cc metadata.cc parsing.cc
          queries.cc records.cc registration.cc schema_cache.cc settings.cc state.cc subject.cc
          write_steps.cc
  DEPS gneiss_registry_formats OpenSSL::Crypto)

gneiss_test(registry_store_test SOURCES decisions_test.cc simulation_test.cc state_test.cc
  DEPS gneiss_registry_store)
