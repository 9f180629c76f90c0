# libgneiss_raft.so, from Debian's Go and its sources of etcd, or in a conda environment from the
# modules of go.mod. Without them there is no target gneiss_raft, and only a controller refuses to
# start.
if(GNEISS_CONDA)
  set(GNEISS_GO ${GNEISS_CONDA}/bin/go)
else()
  find_program(GNEISS_GO go HINTS /usr/bin)
  find_path(GNEISS_GOPATH src/go.etcd.io/etcd/raft/rawnode.go PATHS /usr/share/gocode
    NO_DEFAULT_PATH NO_CMAKE_FIND_ROOT_PATH)
endif()
if(NOT EXISTS "${GNEISS_GO}"
   OR NOT (GNEISS_CONDA OR EXISTS "${GNEISS_GOPATH}/src/go.etcd.io/etcd/raft"))
  message(STATUS "No controller quorum: it needs golang-go and golang-etcd-server-dev")
  if(GNEISS_TESTS)
    add_test(NAME quorum_tests
      COMMAND sh -c "echo 'skipped: they need golang-go and golang-etcd-server-dev'; exit 77")
    set_tests_properties(quorum_tests PROPERTIES SKIP_RETURN_CODE 77)
  endif()
  return()
endif()

set(GNEISS_RAFT_LIBRARY ${PROJECT_BINARY_DIR}/lib/gneiss/libgneiss_raft.so CACHE INTERNAL "")
set(sources library.go node.go seed.go validate.go)
set(go_target CC=${CMAKE_C_COMPILER})
if(GNEISS_CROSS_ARCH)
  set(go_target GOARCH=${GNEISS_CROSS_ARCH}
    "${go_target} --target=${CMAKE_C_COMPILER_TARGET} '--sysroot=${CMAKE_SYSROOT}'")
endif()
if(GNEISS_CONDA)
  # As a module the library has "/v3" in its path, which Debian 12's has not.
  set(package ${PROJECT_BINARY_DIR}/raft-module)
  foreach(source ${sources} go.mod go.sum)
    set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS ${source})
    file(READ ${source} text)
    string(REGEX REPLACE "(go.etcd.io/etcd/raft)(/v3)?" "\\1/v3" text "${text}")
    file(CONFIGURE OUTPUT ${package}/${source} CONTENT "@text@" @ONLY)
  endforeach()
  set(go_mode GO111MODULE=on GOWORK=off GOFLAGS=-buildvcs=false)
else()
  set(package ${CMAKE_CURRENT_SOURCE_DIR})
  set(go_mode GO111MODULE=off GOENV=off GOFLAGS= GOPROXY=off GOPATH=${GNEISS_GOPATH})
endif()
set(go ${CMAKE_COMMAND} -E env --unset=GOROOT ${go_mode} GOTOOLCHAIN=local
  GOCACHE=${GNEISS_GO_CACHE} CGO_ENABLED=1 ${go_target} ${GNEISS_GO})

# Go writes a header beside the library, so it builds elsewhere.
set(built ${CMAKE_CURRENT_BINARY_DIR}/libgneiss_raft.so)
add_custom_command(OUTPUT ${GNEISS_RAFT_LIBRARY}
  COMMAND ${go} build -buildmode=c-shared -trimpath "-ldflags=-s -w" -o ${built} ${sources}
  COMMAND ${CMAKE_COMMAND} -E make_directory ${PROJECT_BINARY_DIR}/lib/gneiss
  COMMAND ${CMAKE_COMMAND} -E rename ${built} ${GNEISS_RAFT_LIBRARY}
  DEPENDS ${sources} go.mod
  WORKING_DIRECTORY ${package}
  COMMENT "Building libgneiss_raft.so"
  VERBATIM)
add_custom_target(gneiss_raft ALL DEPENDS ${GNEISS_RAFT_LIBRARY})

if(GNEISS_TESTS)
  cmake_path(REPLACE_FILENAME GNEISS_GO gofmt OUTPUT_VARIABLE gofmt)
  set(storm_load ${PROJECT_SOURCE_DIR}/bench/storm_load)
  add_test(NAME go_format COMMAND ${gofmt} -d ${sources} ${storm_load}
    WORKING_DIRECTORY ${CMAKE_CURRENT_SOURCE_DIR})
  set_tests_properties(go_format PROPERTIES FAIL_REGULAR_EXPRESSION "@@")
  add_test(NAME go_vet COMMAND ${go} vet ${sources} WORKING_DIRECTORY ${package})
  gneiss_long_test(go_vet 15)
  # Its go.mod needs a newer Go than Debian's.
  add_test(NAME go_vet_bench WORKING_DIRECTORY ${storm_load}
    COMMAND env GOTOOLCHAIN=local sh -c
            "go list -m || { echo 'skipped: needs Go 1.27'; exit 77; }; exec go vet")
  set_tests_properties(go_vet_bench PROPERTIES SKIP_RETURN_CODE 77)
  gneiss_long_test(go_vet_bench 5)
  set_property(TEST go_vet go_vet_bench APPEND PROPERTY LABELS linter)
endif()
