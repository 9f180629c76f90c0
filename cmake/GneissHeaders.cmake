# Headers that most sources include, compiled once. Optimized libraries, cold libraries and tests
# have different options, so each has its own. The last two have one for what uses the server, whose
# Asio has to be linked, one for what uses the engine, and one for the rest. Only where sources are
# joined, so that other builds find an include that a source lacks.

# Lets the sources of `target` have the headers of its `kind`: libraries, cold_libraries or tests.
# `deps`: what it links.
function(gneiss_use_headers target kind deps)
  if(kind STREQUAL "libraries" AND (GNEISS_OPTIMIZE_ALL OR NOT CMAKE_BUILD_TYPE STREQUAL "Release"))
    set(kind cold_libraries)  # which have the same options then
  endif()
  set(owner gneiss_headers_of_${kind})
  # A larger one would not pay for optimized libraries, nor in the first build for those named here.
  if(NOT kind STREQUAL "libraries")
    if("${target};${deps}" MATCHES "gneiss_server")
      string(APPEND owner _with_server)
    elseif("${target};${deps}" MATCHES "gneiss_engine" AND NOT (GNEISS_UNITY STREQUAL "large"
           AND target MATCHES "^gneiss_(engine|engine_cold|embed|replica_check)$"))
      string(APPEND owner _with_engine)
    endif()
  endif()
  if(NOT TARGET ${owner})
    return()
  endif()
  target_precompile_headers(${target} REUSE_FROM ${owner})
  gneiss_compile_as(${target} ${kind})
endfunction()

# The options in which a target has to agree with its compiled headers, be it a library or a program.
# In a release build cold libraries and tests are compiled for speed of compilation.
function(gneiss_compile_as target kind)
  set_target_properties(${target} PROPERTIES POSITION_INDEPENDENT_CODE OFF)
  target_compile_options(${target} PRIVATE -fPIC)
  # For their macros.
  target_link_libraries(${target} PRIVATE glog::glog $<$<STREQUAL:${kind},tests>:GTest::gmock>)
  if(CMAKE_BUILD_TYPE STREQUAL "Release" AND
     (kind STREQUAL "tests" OR (kind STREQUAL "cold_libraries" AND NOT GNEISS_OPTIMIZE_ALL)))
    target_compile_options(${target} PRIVATE -O0)
  endif()
endfunction()

set(GNEISS_ASIO_DEFINITIONS BOOST_ASIO_SEPARATE_COMPILATION BOOST_ASIO_NO_DEPRECATED)
if(NOT CMAKE_UNITY_BUILD)
  return()
endif()

# Compiled headers are outdated when one of them has changed, but an upgraded package may bring
# files that are older than the build. So all of them include an empty file, which is touched when a
# development package was upgraded or removed. Installing another package recompiles nothing.
set(packages_stamp ${PROJECT_BINARY_DIR}/installed_packages.h)
set(replaced_packages ${GNEISS_DEV_PACKAGES})
if(GNEISS_CONDA)
  file(GLOB dev_packages ${GNEISS_CONDA}/conda-meta/*.json)
elseif(EXISTS /var/lib/dpkg/status)
  set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS /var/lib/dpkg/status)
  execute_process(COMMAND dpkg-query --show *-dev OUTPUT_VARIABLE dev_packages ERROR_QUIET)
  string(REGEX MATCHALL "[^\n\t]+\t[^\n]+" dev_packages "${dev_packages}")  # those with a version
endif()
if(dev_packages)
  list(REMOVE_ITEM replaced_packages ${dev_packages})
  set(GNEISS_DEV_PACKAGES ${dev_packages} CACHE INTERNAL "")
endif()
# CMake gives its list of headers the time of the first one, which would hide a change of the list.
if(replaced_packages OR ${CMAKE_CURRENT_LIST_FILE} IS_NEWER_THAN ${packages_stamp})
  file(TOUCH ${packages_stamp})
endif()

# gneiss_compile_headers(NAME KIND <header> ...)
function(gneiss_compile_headers name kind)
  set(source ${PROJECT_BINARY_DIR}/${name}.cc)
  file(CONFIGURE OUTPUT ${source} CONTENT "")
  add_library(${name} OBJECT EXCLUDE_FROM_ALL ${source})
  target_precompile_headers(${name} PRIVATE ${packages_stamp} ${ARGN})
  gneiss_compile_as(${name} ${kind})
  if(name MATCHES "_with_server$")
    target_compile_definitions(${name} PRIVATE ${GNEISS_ASIO_DEFINITIONS})
    target_include_directories(${name} PRIVATE ${PROJECT_BINARY_DIR}/gen)
    add_dependencies(${name} gneiss_message_headers)
  endif()
endfunction()

# Our own ones are those that a quarter or more of the compilations read anyway.
set(common_headers
  <algorithm> <array> <atomic> <charconv> <chrono> <deque> <expected>
  <filesystem> <fstream> <functional> <list> <map> <memory> <optional> <random>
  <set> <span> <sstream>
  <string> <string_view> <thread> <unordered_map> <unordered_set> <utility> <variant> <vector>
  <glog/logging.h>
  <protocol/base/clock.h> <protocol/base/ids.h> <protocol/base/mutex.h> <protocol/base/result.h>
  <protocol/base/shared_bytes.h> <protocol/base/uuid.h> <protocol/base/worker.h>)
set(engine_headers <engine/log/rocks_partition_log.h> <engine/store/store.h>)
set(server_headers
  <boost/asio/as_tuple.hpp> <boost/asio/awaitable.hpp> <boost/asio/co_spawn.hpp>
  <boost/asio/io_context.hpp> <boost/asio/ip/tcp.hpp> <boost/asio/post.hpp>
  <boost/asio/steady_timer.hpp> <boost/asio/use_awaitable.hpp>
  <engine/api/engine.h> <protocol/frame.h> <protocol/messages/fetch.h>
  <protocol/messages/metadata.h> <server/config/broker_config.h> <server/net/dispatch/request_context.h>
  <server/metadata/metadata_records.h> <server/base/loops/await_callback.h>
  <server/replica/partitions/partition_table.h> <server/metadata/metadata_image.h>
  <server/metadata/metadata_fold.h> <server/net/dispatch/broker.h> <protocol/error_codes.h>
  <protocol/messages/api_versions.h> <protocol/messages/create_topics.h>
  <protocol/messages/list_offsets.h> <protocol/messages/produce.h>
  <protocol/records/batch_builder.h> <protocol/records/record_iterator.h>)
set(server_headers_of_cold_libraries
  <boost/json/value.hpp> <server/cluster/controller/api_list.h>
  <server/coordinator/group/group_coordinator.h> <server/replica/replication/replica_set.h>
  <server/cluster/controller/plan.h> <server/cluster/member/cluster_member.h>
  <server/config/effective_config.h> <server/coordinator/transaction/transaction_coordinator.h>
  <server/net/listener_set.h> <server/security/token_logins.h>
  <server/share/share_partition_manager.h> <server/upstream/upstream.h>)
set(server_headers_of_tests ${server_headers_of_cold_libraries} <server/broker/broker_impl.h>
  <server/testing/data_test.h> <server/testing/fake_metadata.h> <server/testing/group_calls.h>
  <server/testing/in_process_broker.h> <server/testing/topic_calls.h>)
set(kinds libraries cold_libraries)
if(GNEISS_TESTS)
  list(APPEND kinds tests)
endif()
foreach(kind ${kinds})
  if(kind STREQUAL "tests")
    list(APPEND common_headers <future> <gmock/gmock.h> <gtest/gtest.h>)
    list(APPEND engine_headers <engine/rocks_engine.h>)
  endif()
  set(name gneiss_headers_of_${kind})
  gneiss_compile_headers(${name} ${kind} ${common_headers})
  if(NOT kind STREQUAL "libraries")
    gneiss_compile_headers(${name}_with_engine ${kind} ${common_headers} ${engine_headers})
    gneiss_compile_headers(${name}_with_server ${kind} ${common_headers} ${server_headers}
      ${server_headers_of_${kind}})
  endif()
endforeach()
