# Compiler settings that hold for every target.

option(GNEISS_TESTS "Build the tests, the benchmarks and the checks with real clients"
  ${PROJECT_IS_TOP_LEVEL})
option(GNEISS_OPTIMIZE_ALL "In a release build, also optimize libraries off the record path" ON)
option(GNEISS_WERROR "Treat every warning as an error" OFF)
option(GNEISS_LIBFUZZER "Build the fuzzers as libFuzzer programs" OFF)
set(GNEISS_SANITIZE "" CACHE STRING "Sanitizers, e.g. address,undefined or thread")
option(GNEISS_SANITIZE_LINES "Line numbers in sanitizer reports: a tenth of the build time" ON)
set(GNEISS_GO_CACHE ${PROJECT_BINARY_DIR}/go-cache CACHE PATH "Go's build cache")
set(GNEISS_SERVER_OPTIONS "" CACHE STRING "More compiler options for server/ and the message cases")
set(GNEISS_ONLY_TESTS "" CACHE STRING "Compile only the GoogleTest entries that match these regexes")
set(GNEISS_UNITY large CACHE STRING "large, or small: a slower build that needs less memory")

# The most sources in one unity file.
if(GNEISS_UNITY STREQUAL "large")
  set(GNEISS_LIBRARY_BATCH_SIZE 100)
  set(GNEISS_TEST_BATCH_SIZE 55)
elseif(GNEISS_UNITY STREQUAL "small")
  set(GNEISS_LIBRARY_BATCH_SIZE 10)
  set(GNEISS_TEST_BATCH_SIZE 5)
else()
  message(FATAL_ERROR "GNEISS_UNITY=${GNEISS_UNITY} is invalid: it must be large or small")
endif()

set(CMAKE_EXPORT_COMPILE_COMMANDS ON)  # clang-tidy reads them
set(CMAKE_CXX_STANDARD 23)
set(CMAKE_CXX_STANDARD_REQUIRED ON)
set(CMAKE_CXX_EXTENSIONS OFF)
set(CMAKE_CXX_SCAN_FOR_MODULES OFF)
set(CMAKE_POSITION_INDEPENDENT_CODE ON)  # the RocksDB plugin is a shared library
set(CMAKE_RUNTIME_OUTPUT_DIRECTORY ${PROJECT_BINARY_DIR}/bin)
if(NOT DEFINED CMAKE_UNITY_BUILD AND CMAKE_BUILD_TYPE STREQUAL "Release")
  set(CMAKE_UNITY_BUILD ON)  # as the release preset
  set(CMAKE_UNITY_BUILD_BATCH_SIZE 10)
endif()
# Stack traces have names; CXXFLAGS=-g1 adds lines. libstdc++ would assert in the cold libraries alone.
set(CMAKE_CXX_FLAGS_RELEASE "-O2 -D_GLIBCXX_NO_ASSERTIONS")
set(CMAKE_CXX_FLAGS_DEBUG "-O0 -g")

# Thin archives, indexed once: a link waits for them, and they are never installed.
set(CMAKE_CXX_ARCHIVE_CREATE "<CMAKE_AR> qcsT <TARGET> <OBJECTS>")
set(CMAKE_CXX_ARCHIVE_APPEND "<CMAKE_AR> qsT <TARGET> <OBJECTS>")
set(CMAKE_CXX_ARCHIVE_FINISH "")

# check_cpp.py adds clang's warnings and its thread-safety analysis.
add_compile_options(-Wall -Werror=unused-result -Werror=switch -Werror=return-type -Winvalid-pch)
if(CMAKE_CXX_COMPILER_ID STREQUAL "GNU")
  # They misfire in unity files, in std::optional and std::string, and in Asio's coroutines.
  add_compile_options(-Wno-subobject-linkage -Wno-maybe-uninitialized -Wno-array-bounds
    -Wno-mismatched-new-delete)
  # Or else position-independent code inlines no function that another library could replace.
  add_compile_options(-fno-semantic-interposition)
  # Each compiles a few percent faster.
  add_compile_options($<$<COMPILE_LANGUAGE:CXX>:-ffold-simple-inlines>
    $<$<STREQUAL:${GNEISS_UNITY},large>:--param=ggc-min-heapsize=1500000>)
endif()
if(CMAKE_SYSTEM_PROCESSOR STREQUAL "aarch64")
  add_compile_options(-fsigned-char -ffp-contract=off)  # as on x86-64, where CI runs
endif()
if(GNEISS_WERROR)
  add_compile_options(-Werror)
endif()
add_compile_options(-ffunction-sections -fdata-sections)  # libgneiss.so drops what it does not use
if(NOT DEFINED CMAKE_LINKER_TYPE)
  # The other two avoid GCC's linker scripts with AS_NEEDED, which mold 2 cannot read.
  add_link_options(-fuse-ld=mold
    "$<$<CXX_COMPILER_ID:GNU>:-shared-libgcc;-fno-link-libatomic>")
endif()
if(GNEISS_SANITIZE)
  add_compile_options(-fsanitize=${GNEISS_SANITIZE} -fno-omit-frame-pointer
    -fno-sanitize-recover=all $<IF:$<BOOL:${GNEISS_SANITIZE_LINES}>,-g1,-g0>)
  add_link_options(-fsanitize=${GNEISS_SANITIZE})
  if(NOT GNEISS_LIBFUZZER)
    add_compile_options(-Wno-tsan)  # of Asio's fences
    # A shared runtime would have to precede what tests preload.
    add_link_options(-static-libasan -static-libtsan -static-libubsan)
  endif()
endif()
if(GNEISS_LIBFUZZER)
  add_compile_options(-fsanitize=fuzzer-no-link)  # coverage, which the fuzzers follow
endif()

include_directories(${PROJECT_SOURCE_DIR})
