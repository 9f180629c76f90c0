target_sources(gneiss_server PRIVATE ${CMAKE_CURRENT_SOURCE_DIR}/share_lag.cc)
