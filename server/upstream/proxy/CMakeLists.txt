# Pass-through writes, offset lookups and group positions for caches and mirrors.
target_sources(gneiss_server_cold PRIVATE
  ${CMAKE_CURRENT_SOURCE_DIR}/lookup_workers.cc
  ${CMAKE_CURRENT_SOURCE_DIR}/offset_lookups.cc
  ${CMAKE_CURRENT_SOURCE_DIR}/pass_through.cc
  ${CMAKE_CURRENT_SOURCE_DIR}/passed_write.cc
  ${CMAKE_CURRENT_SOURCE_DIR}/position_copier.cc
  ${CMAKE_CURRENT_SOURCE_DIR}/produce_sender.cc
  ${CMAKE_CURRENT_SOURCE_DIR}/promotion_gate.cc
  ${CMAKE_CURRENT_SOURCE_DIR}/proxy.cc
  ${CMAKE_CURRENT_SOURCE_DIR}/sender_pool.cc
  ${CMAKE_CURRENT_SOURCE_DIR}/sequence_gate.cc
  ${CMAKE_CURRENT_SOURCE_DIR}/share_offset_copier.cc
  ${CMAKE_CURRENT_SOURCE_DIR}/upstream_positions.cc)

gneiss_test(upstream_proxy_test
  SOURCES lookups_test.cc proxy_test.cc sequence_gate_test.cc
  DEPS gneiss_server_testing)
