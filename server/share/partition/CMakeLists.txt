# The state machine of a share partition. It is pure and links neither the engine nor Asio.
gneiss_library(gneiss_share_partition PART_OF gneiss_state_machines
  SOURCES acknowledgements.cc acquisition.cc in_flight_records.cc share_partition.cc
  DEPS gneiss_share_state gneiss_messages gneiss_frame gneiss_records gneiss_base)
target_link_libraries(gneiss_server PUBLIC gneiss_share_partition)

gneiss_test(share_partition_test
  SOURCES share_partition_simulation_test.cc share_partition_test.cc
  DEPS gneiss_share_partition)
