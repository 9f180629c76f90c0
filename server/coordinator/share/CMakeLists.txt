# The share coordinator. Its core is pure and links neither the engine nor Asio.
gneiss_library(gneiss_share_state PART_OF gneiss_state_machines
  SOURCES state/share_persister.cc state/share_state.cc state/share_state_records.cc
          state/share_state_table.cc state/state_merge.cc
  DEPS gneiss_state_memory gneiss_messages gneiss_frame gneiss_records gneiss_base)
target_link_libraries(gneiss_server PUBLIC gneiss_share_state)

target_sources(gneiss_server_cold PRIVATE
  ${CMAKE_CURRENT_SOURCE_DIR}/remote_share_coordinators.cc
  ${CMAKE_CURRENT_SOURCE_DIR}/routing_share_persister.cc
  ${CMAKE_CURRENT_SOURCE_DIR}/share_coordinator.cc
  ${CMAKE_CURRENT_SOURCE_DIR}/share_state_shard.cc)

gneiss_test(share_coordinator_test
  SOURCES remote_share_coordinators_test.cc share_state_shard_test.cc state/state_merge_test.cc
  DEPS gneiss_server_testing)
