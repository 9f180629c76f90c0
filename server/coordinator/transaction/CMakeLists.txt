# The transaction coordinator. Its core is pure and links neither the engine nor Asio.
gneiss_library(gneiss_transactions PART_OF gneiss_state_machines
  SOURCES state/transaction.cc state/transaction_records.cc
  DEPS gneiss_messages gneiss_frame gneiss_records gneiss_base)
target_link_libraries(gneiss_server PUBLIC gneiss_transactions)

# The shells: storage, timers, metadata.
target_sources(gneiss_server_cold PRIVATE
  ${CMAKE_CURRENT_SOURCE_DIR}/transaction_calls.cc
  ${CMAKE_CURRENT_SOURCE_DIR}/transaction_coordinator.cc
  ${CMAKE_CURRENT_SOURCE_DIR}/transaction_shard.cc
  ${CMAKE_CURRENT_SOURCE_DIR}/transaction_shard_writes.cc
  ${CMAKE_CURRENT_SOURCE_DIR}/connection_fences.cc
  ${CMAKE_CURRENT_SOURCE_DIR}/transaction_sync.cc)

gneiss_test(transaction_test
  SOURCES state/transaction_records_test.cc state/transaction_test.cc
  DEPS gneiss_transactions)

gneiss_test(transaction_calls_test
  SOURCES transaction_calls_test.cc
  DEPS gneiss_server_testing)

gneiss_test(transaction_shard_test
  SOURCES connection_fences_test.cc transaction_shard_test.cc transaction_simulation_test.cc
  DEPS gneiss_server)
