add_compile_options(${GNEISS_SERVER_OPTIONS})

# The broker, in two libraries that need each other; each folder adds its own sources. Produce and
# Fetch pass through gneiss_server. gneiss_server_cold has the rest.
gneiss_library(gneiss_server
  DEPS gneiss_engine gneiss_messages gneiss_frame gneiss_records gneiss_base Boost::boost glog::glog
       Threads::Threads ${GNEISS_RE2})
gneiss_library(gneiss_server_cold COLD DEPS gneiss_server)
target_link_libraries(gneiss_server PUBLIC gneiss_server_cold)
set_target_properties(gneiss_server PROPERTIES LINK_INTERFACE_MULTIPLICITY 4)  # for GNU ld
target_compile_definitions(gneiss_server PUBLIC ${GNEISS_ASIO_DEFINITIONS})

# These compile small libraries together; see PART_OF. The tools link them too.
foreach(library client_support schemas state_machines)
  gneiss_library(gneiss_${library} COLD)
endforeach()

add_subdirectory(security/authorizer)
add_subdirectory(base)
add_subdirectory(metadata)
add_subdirectory(base/loops)
add_subdirectory(config)
add_subdirectory(cluster/controller)
add_subdirectory(net)
add_subdirectory(quota)
add_subdirectory(security)
add_subdirectory(net/dispatch)
add_subdirectory(net/counters)
add_subdirectory(replica/partitions)
add_subdirectory(replica/fetch)
add_subdirectory(handlers)
add_subdirectory(internal_client)
add_subdirectory(coordinator/runtime)
add_subdirectory(coordinator/group)
add_subdirectory(coordinator/share)
add_subdirectory(coordinator/transaction)
add_subdirectory(share)
add_subdirectory(delay)
add_subdirectory(upstream)
add_subdirectory(net/http)
add_subdirectory(registry)
add_subdirectory(admin)
add_subdirectory(seed)
add_subdirectory(set_aside)
add_subdirectory(remote)
add_subdirectory(backup)
add_subdirectory(broker)
add_subdirectory(commands)
add_subdirectory(tools)
add_subdirectory(embed)
add_subdirectory(net/client)
add_subdirectory(cluster/raft)
add_subdirectory(cluster/member)
add_subdirectory(broker/join)
add_subdirectory(replica/replication)
add_subdirectory(cluster/quorum)
add_subdirectory(cluster/migration)
add_subdirectory(controller_server)
add_subdirectory(proxy_server)
add_subdirectory(replica/disks)
add_subdirectory(replica/health)
add_subdirectory(replica/verify)
if(GNEISS_TESTS)
  add_subdirectory(testing)
endif()
gneiss_unity_groups(gneiss_server_cold
  "handlers|controller_server" "cluster|metadata|replica" "coordinator|share|upstream"
  "admin|net|registry|internal_client")

gneiss_test(deleted_topics_test
  SOURCES deleted_topics_test.cc
  DEPS gneiss_server_testing gneiss_engine_testing)

# gflags belong to the executable alone: what the library needs comes in its Config.
# A program's own objects are linked first, so none of them may be cold.
gneiss_library(gneiss_main COLD
  SOURCES commands/arguments.cc commands/flags.cc commands/one_line_log.cc commands/tool_command.cc
          main.cc startup/check_config.cc startup/start_checks.cc startup/upgrade_notes.cc
  DEPS gneiss_proxy gneiss_server gflags)
add_executable(gneiss optimized_string.cc)
target_link_libraries(gneiss PRIVATE gneiss_main)
gneiss_link_optimized_first(gneiss)
gneiss_link_optimized_first(gneiss-tools)

gneiss_test(process_test
  SOURCES process_test.cc
  DEPS gneiss_server_testing
  NEEDS gneiss)
gneiss_test(process_limits_test
  SOURCES idle_clients_test.cc memory_budget_test.cc
  DEPS gneiss_server_testing
  NEEDS gneiss)
gneiss_test(snapshot_process_test
  SOURCES snapshot_process_test.cc
  DEPS gneiss_server_testing
  NEEDS gneiss)
gneiss_test(data_at_start_test
  SOURCES broker/data_at_start_test.cc
  DEPS gneiss_server_testing
  NEEDS gneiss)
