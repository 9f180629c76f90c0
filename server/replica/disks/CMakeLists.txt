# Bad disks: hung writes, the checksum scan, and repair from other replicas.
target_sources(gneiss_server_cold PRIVATE
  ${CMAKE_CURRENT_SOURCE_DIR}/disk_monitor.cc
  ${CMAKE_CURRENT_SOURCE_DIR}/log_scanner.cc
  ${CMAKE_CURRENT_SOURCE_DIR}/replica_reader.cc)
