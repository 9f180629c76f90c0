# Everything comes from Debian's packages or from environment.yml; the Makefile installs it. Libraries
# from elsewhere are found through CMAKE_PREFIX_PATH.

set(Python3_FIND_UNVERSIONED_NAMES FIRST)  # python3 is the one that .python-version selects
find_package(Python3 3.14 REQUIRED COMPONENTS Interpreter)
find_package(Threads REQUIRED)
link_libraries(pthread ${CMAKE_DL_LIBS})  # part of the C library only since glibc 2.34
if(NOT GNEISS_CONDA)  # which has no archives
  set(Boost_USE_STATIC_LIBS ON)  # the programs need no Boost package at run time
endif()
find_package(Boost 1.81 CONFIG REQUIRED COMPONENTS url)
find_package(gflags REQUIRED)
find_package(glog REQUIRED)
find_package(RocksDB REQUIRED)
find_package(prometheus-cpp REQUIRED)
find_package(zstd REQUIRED)
find_package(Snappy REQUIRED)
find_package(ZLIB REQUIRED)
find_package(OpenSSL 3.0 REQUIRED)
find_library(GNEISS_LZ4 lz4 REQUIRED)
find_library(GNEISS_ISAL isal REQUIRED)
find_library(GNEISS_RE2 re2 REQUIRED)
find_library(GNEISS_YAML yaml REQUIRED)
find_library(GNEISS_PROTOBUF protobuf REQUIRED)
find_library(GNEISS_PROTOBUF_STATIC NAMES libprotobuf.a protobuf NAMES_PER_DIR REQUIRED)
if(GNEISS_TESTS)
  find_package(GTest REQUIRED)
  find_package(benchmark REQUIRED)
  find_library(GNEISS_RDKAFKA rdkafka REQUIRED)
endif()

# For all targets, since precompiled headers have to see the same copy as the sources. A missing
# header stops the configuration, and not the build many minutes later.
foreach(header boost/asio.hpp curl/curl.h expat.h google/protobuf/compiler/parser.h isa-l/crc.h
    krb5.h lz4frame.h openssl/ssl.h re2/re2.h rocksdb/db.h yaml.h)
  string(MAKE_C_IDENTIFIER GNEISS_INCLUDE_${header} directory)
  find_path(${directory} ${header} HINTS ${Boost_INCLUDE_DIRS} REQUIRED)
  include_directories(SYSTEM ${${directory}})
endforeach()
