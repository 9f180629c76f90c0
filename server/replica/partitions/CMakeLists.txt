# The partitions that this broker serves, by name and by topic id.
target_sources(gneiss_server PRIVATE
  ${CMAKE_CURRENT_SOURCE_DIR}/copied_transactions.cc
  ${CMAKE_CURRENT_SOURCE_DIR}/partition_index.cc
  ${CMAKE_CURRENT_SOURCE_DIR}/partition_lookup.cc
  ${CMAKE_CURRENT_SOURCE_DIR}/partition_table.cc
  ${CMAKE_CURRENT_SOURCE_DIR}/view_charge.cc)
target_sources(gneiss_server_cold PRIVATE
  ${CMAKE_CURRENT_SOURCE_DIR}/key_indexer.cc
  ${CMAKE_CURRENT_SOURCE_DIR}/marker_wait.cc
  ${CMAKE_CURRENT_SOURCE_DIR}/watched_topics.cc
  ${CMAKE_CURRENT_SOURCE_DIR}/transaction_markers.cc)

gneiss_test(partition_table_test
  SOURCES partition_lookup_test.cc partition_roles_test.cc partition_table_test.cc transaction_markers_test.cc
    partition_index_test.cc view_charge_test.cc
  DEPS gneiss_server_testing)
