# Before project(): the default compiler and build type. CC and CXX choose another compiler, and a
# project that adds this one keeps its own.
if(DEFINED PROJECT_NAME)
  return()
endif()
if(NOT CMAKE_CXX_COMPILER AND NOT DEFINED ENV{CXX} AND NOT CMAKE_TOOLCHAIN_FILE)
  foreach(version RANGE 19 30)  # the oldest first: CI tests that one
    find_program(GNEISS_CLANG clang-${version})
    find_program(GNEISS_CLANGXX clang++-${version})
  endforeach()
  if(GNEISS_CLANG AND GNEISS_CLANGXX)
    set(CMAKE_C_COMPILER ${GNEISS_CLANG})
    set(CMAKE_CXX_COMPILER ${GNEISS_CLANGXX})
  endif()
endif()
if(NOT CMAKE_BUILD_TYPE AND NOT DEFINED ENV{CMAKE_BUILD_TYPE})
  set(CMAKE_BUILD_TYPE Release)
endif()
