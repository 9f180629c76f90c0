cmake_minimum_required(VERSION 4.4)
project(readings CXX)

find_package(Gneiss 0.3 REQUIRED)
add_executable(readings main.cc)
target_link_libraries(readings PRIVATE gneiss::engine)
