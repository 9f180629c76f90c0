# What RocksDB's CMake build expects of a directory in ROCKSDB_PLUGINS. gneiss.mk has the values.
file(READ ${CMAKE_CURRENT_SOURCE_DIR}/gneiss.mk makefile)
foreach(name SOURCES COMPILE_FLAGS)
  string(REGEX MATCH "\ngneiss_${name} = ([^\n]*)" line "${makefile}")
  set(${name}_of_gneiss ${CMAKE_MATCH_1})
endforeach()
separate_arguments(SOURCES_of_gneiss)
set(gneiss_SOURCES ${SOURCES_of_gneiss} PARENT_SCOPE)
set(gneiss_COMPILE_FLAGS "${COMPILE_FLAGS_of_gneiss} -I${CMAKE_CURRENT_SOURCE_DIR}" PARENT_SCOPE)
