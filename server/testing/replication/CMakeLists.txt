# SPDX-License-Identifier: Apache-2.0
# The replication simulation. Unlike other test code it is optimized, to run more seeds.
gneiss_library(gneiss_simulation
  SOURCES ../memory_store.cc ../stepped_log.cc broker.cc clients.cc disk.cc faults.cc fetcher.cc
          oracle.cc simulation.cc
  DEPS gneiss_server)

gneiss_test(replication_simulation_test ALONE
  SOURCES replication_simulation_test.cc
  DEPS gneiss_simulation)

# The release check runs the mutations themselves.
add_test(NAME replication_mutations_apply
  COMMAND ${Python3_EXECUTABLE} ${PROJECT_SOURCE_DIR}/cmake/mutations.py --check
          ${CMAKE_CURRENT_SOURCE_DIR}/mutations.toml)
