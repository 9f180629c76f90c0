# Headers of other libraries that most sources include, compiled once: for libraries and for tests,
# whose options differ, each with and without Asio, which whoever includes it has to link. Only where
# sources are joined, so that other builds find an include that a source lacks.

# Lets the sources of `target` have the headers of its `kind`: libraries or tests. `deps`: what it links.
function(gneiss_use_headers target kind deps)
  set(owner gneiss_headers_of_${kind})
  if("${deps}" MATCHES "gneiss_server")
    string(APPEND owner _with_asio)
  endif()
  if(TARGET ${owner})
    target_precompile_headers(${target} REUSE_FROM ${owner})
    # Clang forgets there that a header has silenced this for itself.
    target_compile_options(${target} PRIVATE -Wno-deprecated-declarations)
  endif()
endfunction()

set(GNEISS_ASIO_DEFINITIONS BOOST_ASIO_SEPARATE_COMPILATION BOOST_ASIO_NO_DEPRECATED)
if(NOT CMAKE_UNITY_BUILD)
  return()
endif()

# Clang refuses compiled headers when one of them has changed, and an upgraded package may bring
# files that are older than the build: `make test` upgrades the C library behind `make run`. So all
# of them include an empty file that is as new as the list of installed packages. Where nothing
# else has changed, ccache has the results.
set(packages_stamp ${PROJECT_BINARY_DIR}/installed_packages.h)
set(installed_packages /var/lib/dpkg/status)
if(EXISTS ${installed_packages})
  set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS ${installed_packages})
endif()
if(NOT EXISTS ${packages_stamp}
   OR (EXISTS ${installed_packages} AND ${installed_packages} IS_NEWER_THAN ${packages_stamp}))
  file(TOUCH ${packages_stamp})
endif()

# gneiss_compile_headers(NAME <header> ...)
function(gneiss_compile_headers name)
  set(source ${PROJECT_BINARY_DIR}/${name}.cc)
  file(CONFIGURE OUTPUT ${source} CONTENT "")
  add_library(${name} OBJECT ${source})
  target_link_libraries(${name} PRIVATE glog::glog)
  target_compile_definitions(${name} PRIVATE ${GNEISS_ASIO_DEFINITIONS})
  target_precompile_headers(${name} PRIVATE ${packages_stamp} ${ARGN})
  target_compile_options(${name} PRIVATE "SHELL:-Xclang -fno-pch-timestamp")  # for ccache
endfunction()

set(common_headers
  <algorithm> <array> <atomic> <chrono> <deque> <expected> <filesystem> <fstream> <functional>
  <map> <memory> <optional> <set> <span> <sstream> <string> <string_view> <thread> <unordered_map>
  <unordered_set> <utility> <variant> <vector> <glog/logging.h>)
set(asio_headers
  <boost/asio/as_tuple.hpp> <boost/asio/awaitable.hpp> <boost/asio/co_spawn.hpp>
  <boost/asio/io_context.hpp> <boost/asio/ip/tcp.hpp> <boost/asio/post.hpp>
  <boost/asio/steady_timer.hpp> <boost/asio/use_awaitable.hpp>)
gneiss_compile_headers(gneiss_headers_of_libraries ${common_headers})
gneiss_compile_headers(gneiss_headers_of_libraries_with_asio ${common_headers} ${asio_headers})
if(GNEISS_TESTS)
  list(APPEND common_headers <gmock/gmock.h> <gtest/gtest.h>)
  gneiss_compile_headers(gneiss_headers_of_tests ${common_headers})
  gneiss_compile_headers(gneiss_headers_of_tests_with_asio ${common_headers} ${asio_headers})
  foreach(name gneiss_headers_of_tests gneiss_headers_of_tests_with_asio)
    gneiss_only_for_tests(${name})
    set_target_properties(${name} PROPERTIES
      DISABLE_PRECOMPILE_HEADERS OFF POSITION_INDEPENDENT_CODE OFF)
    target_link_libraries(${name} PRIVATE GTest::gmock)
    target_compile_options(${name} PRIVATE -fPIE)  # as programs
  endforeach()
endif()
