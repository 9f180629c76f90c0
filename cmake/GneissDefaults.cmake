# Before project(): the conda environment, if any, and the default build type. A project that adds
# this one keeps its own.
if(DEFINED PROJECT_NAME)
  return()
endif()
# The CMake of environment.yml takes the compiler and all libraries from its own environment.
file(REAL_PATH ${CMAKE_COMMAND} environment)
cmake_path(GET environment PARENT_PATH environment)
cmake_path(GET environment PARENT_PATH environment)
if(EXISTS ${environment}/conda-meta AND EXISTS ${environment}/include/rocksdb
   AND EXISTS ${environment}/bin/g++ AND NOT CMAKE_TOOLCHAIN_FILE)
  set(GNEISS_CONDA ${environment} CACHE INTERNAL "")
  set(CMAKE_C_COMPILER ${GNEISS_CONDA}/bin/gcc)
  set(CMAKE_CXX_COMPILER ${GNEISS_CONDA}/bin/g++)
  list(PREPEND CMAKE_PREFIX_PATH ${GNEISS_CONDA})
  set(CMAKE_FIND_ROOT_PATH ${GNEISS_CONDA})
  foreach(kind INCLUDE LIBRARY PACKAGE)
    set(CMAKE_FIND_ROOT_PATH_MODE_${kind} ONLY)
  endforeach()
  set(CMAKE_FIND_ROOT_PATH_MODE_PROGRAM NEVER)
  set(CMAKE_BUILD_RPATH ${GNEISS_CONDA}/lib)
  set(CMAKE_INSTALL_RPATH ${GNEISS_CONDA}/lib)
  set(CMAKE_INSTALL_LIBDIR lib CACHE PATH "")  # not lib64: packages are the same from any system
endif()
if(NOT CMAKE_BUILD_TYPE AND NOT DEFINED ENV{CMAKE_BUILD_TYPE})
  set(CMAKE_BUILD_TYPE Release)
endif()
