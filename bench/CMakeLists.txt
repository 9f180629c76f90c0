# Load on any Kafka broker, for the comparisons.
add_executable(broker_bench broker_bench.cc load_clients.cc)
target_link_libraries(broker_bench PRIVATE gflags ${GNEISS_RDKAFKA})

add_executable(raw_load
  raw_load/connection.cc raw_load/main.cc raw_load/produce_requests.cc raw_load/producers.cc
  raw_load/queries.cc raw_load/readers.cc raw_load/run.cc raw_load/topic.cc raw_load/transactions.cc)
target_link_libraries(raw_load PRIVATE gneiss_frame gneiss_messages gneiss_records gflags OpenSSL::SSL)

add_executable(micro_records micro_records.cc)
target_link_libraries(micro_records PRIVATE gneiss_records benchmark::benchmark benchmark::benchmark_main)

add_executable(micro_engine micro_engine.cc)
target_link_libraries(micro_engine PRIVATE gneiss_engine_testing benchmark::benchmark)

add_executable(housekeeping_bench housekeeping_bench.cc)
target_link_libraries(housekeeping_bench PRIVATE gneiss_engine_testing)

add_executable(micro_assignors micro_assignors.cc)
target_link_libraries(micro_assignors PRIVATE gneiss_groups benchmark::benchmark benchmark::benchmark_main)

add_executable(micro_consumer_groups micro_consumer_groups.cc)
target_link_libraries(micro_consumer_groups PRIVATE gneiss_groups benchmark::benchmark benchmark::benchmark_main)

add_executable(micro_groups micro_groups.cc)
target_link_libraries(micro_groups PRIVATE gneiss_server benchmark::benchmark benchmark::benchmark_main)

add_executable(micro_access micro_access.cc)
target_link_libraries(micro_access PRIVATE gneiss_server benchmark::benchmark benchmark::benchmark_main)

# `make test-long` compiles them, so that they do not rot.
get_directory_property(programs BUILDSYSTEM_TARGETS)
foreach(program ${programs})
  get_target_property(deps ${program} LINK_LIBRARIES)
  if(deps MATCHES "gneiss_")
    gneiss_use_headers(${program} libraries "${deps}")
  endif()
  gneiss_build_for_long_tests(${program})
endforeach()

add_test(NAME benchmarks_table
  COMMAND ${Python3_EXECUTABLE} ${CMAKE_CURRENT_SOURCE_DIR}/table_test.py)
add_test(NAME benchmarks_warm_up
  COMMAND ${Python3_EXECUTABLE} ${CMAKE_CURRENT_SOURCE_DIR}/warm_up_test.py)
