# The state machine of a share partition. It is pure and links neither the engine nor Asio.
# It is optimized: with order by key it works record by record.
gneiss_library(gneiss_share_partition
  SOURCES acknowledgements.cc acquisition.cc in_flight_records.cc key_order.cc key_shares.cc share_partition.cc
  DEPS gneiss_share_state gneiss_messages gneiss_frame gneiss_records gneiss_base)
target_link_libraries(gneiss_server PUBLIC gneiss_share_partition)

gneiss_test(share_partition_test
  SOURCES key_order_test.cc share_partition_simulation_test.cc share_partition_test.cc
  DEPS gneiss_share_partition)
