# One way to declare a library. Sources are listed, never globbed.

# Release builds join sources into unity files, since half of a source's time goes into the
# headers that all of them include. So a name that is local to a source is that of one thing only in
# the whole library. (`using protocol::FetchRequest;` may stand in any number of sources.)

# gneiss_library(NAME [COLD | PART_OF library] SOURCES a.cc ... DEPS target ...). A COLD library is
# off the path of Produce and Fetch, and is optimized only with GNEISS_OPTIMIZE_ALL. PART_OF adds
# the sources to the unity files of another library.
function(gneiss_library name)
  cmake_parse_arguments(ARG "COLD" "PART_OF" "SOURCES;DEPS" ${ARGN})
  if(ARG_PART_OF)
    target_sources(${ARG_PART_OF} PRIVATE ${ARG_SOURCES})
    target_link_libraries(${ARG_PART_OF} PUBLIC ${ARG_DEPS})
    add_library(${name} INTERFACE)
    target_link_libraries(${name} INTERFACE ${ARG_PART_OF})
    return()
  endif()
  add_library(${name} STATIC ${ARG_SOURCES})
  target_link_libraries(${name} PUBLIC ${ARG_DEPS})
  set_target_properties(${name} PROPERTIES UNITY_BUILD_BATCH_SIZE ${GNEISS_LIBRARY_BATCH_SIZE})
  if(ARG_COLD)
    gneiss_use_headers(${name} cold_libraries "${ARG_DEPS}")
  else()
    gneiss_use_headers(${name} libraries "${ARG_DEPS}")
  endif()
  if(CMAKE_BUILD_TYPE STREQUAL "Release" AND (GNEISS_OPTIMIZE_ALL OR NOT ARG_COLD))
    set_target_properties(${name} PROPERTIES GNEISS_OPTIMIZED ON)
  endif()
endfunction()

# The linker keeps the first copy of an inline function. So that the record path never gets a cold
# library's copy, this links the objects of all optimized libraries that `name` needs before any
# archive. Call it when those libraries are declared.
function(gneiss_link_optimized_first name)
  get_property(pending TARGET ${name} PROPERTY LINK_LIBRARIES)
  set(seen)
  while(pending)
    list(POP_FRONT pending library)
    if(TARGET "${library}" AND NOT library IN_LIST seen)
      list(APPEND seen ${library})
      get_property(deps TARGET ${library} PROPERTY INTERFACE_LINK_LIBRARIES)
      list(TRANSFORM deps REPLACE "^[$]<LINK_ONLY:(.*)>$" "\\1")
      list(APPEND pending ${deps})
      get_property(optimized TARGET ${library} PROPERTY GNEISS_OPTIMIZED)
      if(optimized)
        target_link_libraries(${name} PRIVATE $<TARGET_OBJECTS:${library}>)
      endif()
    endif()
  endwhile()
endfunction()

# gneiss_unity_groups(NAME REGEX...): the sources whose relative paths begin with a match of one
# regex share a unity file, as do all the others. Keep each under the memory in jobs.sh.
function(gneiss_unity_groups name)
  if(GNEISS_UNITY STREQUAL "small")
    set(batch_size ${GNEISS_LIBRARY_BATCH_SIZE})
  else()
    set(batch_size 1000)
  endif()
  set_target_properties(${name} PROPERTIES UNITY_BUILD_MODE GROUP)
  get_target_property(sources ${name} SOURCES)
  foreach(source ${sources})
    cmake_path(ABSOLUTE_PATH source)
    cmake_path(RELATIVE_PATH source OUTPUT_VARIABLE relative)
    set(group others)
    foreach(regex ${ARGN})
      if(relative MATCHES "^(${regex})")
        string(REGEX MATCH "[a-z]+" group ${regex})
        break()
      endif()
    endforeach()
    list(LENGTH sources_of_${group} earlier)
    list(APPEND sources_of_${group} ${source})
    math(EXPR batch "${earlier} / ${batch_size}")
    set_source_files_properties(${source} PROPERTIES UNITY_GROUP ${group}_${batch})
  endforeach()
endfunction()
