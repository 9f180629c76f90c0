# A replica's part of `gneiss cluster verify`. Its tests are with the tool's part.
gneiss_library(gneiss_replica_check COLD SOURCES replica_check.cc
  DEPS gneiss_engine gneiss_frame gneiss_messages)
target_link_libraries(gneiss_server_cold PUBLIC gneiss_replica_check)
