# SPDX-License-Identifier: Apache-2.0
# Labels each ctest entry `gate` or `release`. CMake 3.25 cannot set the properties of another
# directory's tests, but ctest can, once it has read them. So this has to be the last subdirectory.

set(listed_in ${CMAKE_CURRENT_SOURCE_DIR}/gate.txt)
set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS ${listed_in})
file(STRINGS ${listed_in} regexes REGEX "^[^#]")
get_property(release GLOBAL PROPERTY GNEISS_LONG_TESTS)
foreach(regex ${regexes})
  list(FILTER release EXCLUDE REGEX "^${regex}$")
endforeach()

set(gate)
set(folders ${PROJECT_SOURCE_DIR})
while(folders)
  list(POP_FRONT folders folder)
  get_property(entries DIRECTORY ${folder} PROPERTY TESTS)
  get_property(subfolders DIRECTORY ${folder} PROPERTY SUBDIRECTORIES)
  list(APPEND gate ${entries})
  list(APPEND folders ${subfolders})
endwhile()
list(REMOVE_ITEM gate ${release})

file(CONFIGURE OUTPUT labels.cmake CONTENT [[
set_tests_properties(${gate} PROPERTIES LABELS gate)
set_tests_properties(${release} PROPERTIES LABELS release)
]])
set_property(DIRECTORY PROPERTY TEST_INCLUDE_FILES ${CMAKE_CURRENT_BINARY_DIR}/labels.cmake)
