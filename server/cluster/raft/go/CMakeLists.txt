# libgneiss_raft.so. Without a current Go there is no target gneiss_raft, and only a controller
# refuses to start.
function(gneiss_is_current_go result go)
  execute_process(COMMAND ${go} env GOVERSION WORKING_DIRECTORY ${CMAKE_CURRENT_FUNCTION_LIST_DIR}
    OUTPUT_VARIABLE version ERROR_QUIET)
  if(NOT version MATCHES "^go([0-9.]+)" OR CMAKE_MATCH_1 VERSION_LESS 1.27)
    set(${result} FALSE PARENT_SCOPE)
  endif()
endfunction()
find_program(GNEISS_GO go VALIDATOR gneiss_is_current_go)
if(NOT EXISTS "${GNEISS_GO}")
  message(STATUS "No controller quorum: it needs Go 1.27")
  if(GNEISS_TESTS)
    add_test(NAME quorum_tests COMMAND sh -c "echo 'skipped: they need Go 1.27'; exit 77")
    set_tests_properties(quorum_tests PROPERTIES SKIP_RETURN_CODE 77)
  endif()
  return()
endif()

set(GNEISS_RAFT_LIBRARY ${PROJECT_BINARY_DIR}/lib/gneiss/libgneiss_raft.so CACHE INTERNAL "")
set(sources library.go node.go seed.go validate.go)
set(go_target CC=${CMAKE_C_COMPILER})
if(GNEISS_CROSS_ARCH)
  set(go_target GOARCH=${GNEISS_CROSS_ARCH}
    "${go_target} --target=${CMAKE_C_COMPILER_TARGET} '--sysroot=${CMAKE_SYSROOT}' ${CMAKE_C_FLAGS}")
endif()
set(GNEISS_GO_COMMAND ${CMAKE_COMMAND} -E env --unset=GOROOT GOWORK=off GOFLAGS=-buildvcs=false
  GOCACHE=${GNEISS_GO_CACHE} CGO_ENABLED=1 ${go_target}
  ${GNEISS_GO} CACHE INTERNAL "")

# Go writes a header beside the library, so it builds elsewhere.
set(built ${CMAKE_CURRENT_BINARY_DIR}/libgneiss_raft.so)
add_custom_command(OUTPUT ${GNEISS_RAFT_LIBRARY}
  COMMAND ${GNEISS_GO_COMMAND} build -buildmode=c-shared -trimpath "-ldflags=-s -w" -o ${built}
  COMMAND ${CMAKE_COMMAND} -E make_directory ${PROJECT_BINARY_DIR}/lib/gneiss
  COMMAND ${CMAKE_COMMAND} -E rename ${built} ${GNEISS_RAFT_LIBRARY}
  DEPENDS ${sources} go.mod
  WORKING_DIRECTORY ${CMAKE_CURRENT_SOURCE_DIR}
  COMMENT "Building libgneiss_raft.so"
  VERBATIM)
add_custom_target(gneiss_raft ALL DEPENDS ${GNEISS_RAFT_LIBRARY})

if(GNEISS_TESTS)
  cmake_path(REPLACE_FILENAME GNEISS_GO gofmt OUTPUT_VARIABLE gofmt)
  set(storm_load ${PROJECT_SOURCE_DIR}/bench/storm_load)
  add_test(NAME go_format COMMAND ${gofmt} -d ${sources} ${storm_load}
    WORKING_DIRECTORY ${CMAKE_CURRENT_SOURCE_DIR})
  set_tests_properties(go_format PROPERTIES FAIL_REGULAR_EXPRESSION "@@")
  add_test(NAME go_vet COMMAND ${GNEISS_GO_COMMAND} vet -trimpath
    WORKING_DIRECTORY ${CMAKE_CURRENT_SOURCE_DIR})
  gneiss_long_test(go_vet 15)
  add_test(NAME go_vet_bench WORKING_DIRECTORY ${storm_load} COMMAND ${GNEISS_GO_COMMAND} vet)
  gneiss_long_test(go_vet_bench 5)
  set_property(TEST go_vet go_vet_bench APPEND PROPERTY LABELS linter)
endif()
