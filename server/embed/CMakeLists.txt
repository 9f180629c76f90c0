# gneiss::engine, the log as a library for other programs (docs/embedding.md). It is above engine/
# because a broker can serve a log only if the metadata has its topic.
include(CMakePackageConfigHelpers)
include(GNUInstallDirs)

add_library(gneiss_embed SHARED embedded_database.cc embedded_log.cc storage.cc)
add_library(gneiss::engine ALIAS gneiss_embed)
target_sources(gneiss_embed PUBLIC FILE_SET HEADERS BASE_DIRS include
  FILES include/gneiss/database.h include/gneiss/log.h include/gneiss/status.h)
target_compile_features(gneiss_embed INTERFACE cxx_std_17)
target_link_libraries(gneiss_embed PRIVATE gneiss_server
  $<TARGET_OBJECTS:gneiss_engine> $<TARGET_OBJECTS:gneiss_records>)  # before any cold library
# nodelete: its signal handler and RocksDB's threads may outlive a dlclose.
target_link_options(gneiss_embed PRIVATE
  LINKER:--version-script=${CMAKE_CURRENT_SOURCE_DIR}/exports.map
  LINKER:--gc-sections,--as-needed,-z,nodelete)
if(GNEISS_CONDA)  # a linker with a sysroot does not find our libraries by their RPATH
  target_link_options(gneiss_embed INTERFACE LINKER:--allow-shlib-undefined)
endif()
gneiss_use_headers(gneiss_embed libraries gneiss_server)
set_target_properties(gneiss_embed PROPERTIES
  OUTPUT_NAME gneiss EXPORT_NAME engine VERSION ${PROJECT_VERSION} SOVERSION 0
  LIBRARY_OUTPUT_DIRECTORY ${PROJECT_BINARY_DIR}/lib)

set(package_dir ${CMAKE_INSTALL_LIBDIR}/cmake/Gneiss)
install(TARGETS gneiss_embed EXPORT GneissConfig
  LIBRARY COMPONENT library
  FILE_SET HEADERS COMPONENT library
  INCLUDES DESTINATION ${CMAKE_INSTALL_INCLUDEDIR})
install(EXPORT GneissConfig NAMESPACE gneiss:: DESTINATION ${package_dir} COMPONENT library)
write_basic_package_version_file(GneissConfigVersion.cmake COMPATIBILITY AnyNewerVersion)
install(FILES ${CMAKE_CURRENT_BINARY_DIR}/GneissConfigVersion.cmake
  DESTINATION ${package_dir} COMPONENT library)

gneiss_test(embed_test ALONE SOURCES embed_test.cc DEPS gneiss::engine gneiss_engine_testing)
if(GNEISS_TESTS AND NOT GNEISS_SANITIZE)
  gneiss_test_program(embed_example LONG SOURCES example/main.cc DEPS gneiss::engine)  # for clang-tidy
  add_test(NAME installed_library
    COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/installed_test.sh ${PROJECT_BINARY_DIR} ${CMAKE_CXX_COMPILER})
  set_tests_properties(installed_library PROPERTIES TIMEOUT 300)
  if(GNEISS_CONDA)  # the example needs the environment's libstdc++
    set_property(TEST installed_library PROPERTY ENVIRONMENT LDFLAGS=-Wl,-rpath,${GNEISS_CONDA}/lib)
  endif()
endif()
