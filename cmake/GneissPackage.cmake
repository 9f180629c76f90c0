# `cmake --install`, and `make package`: a .deb and a tar.gz of the same programs.
include(GNUInstallDirs)

gneiss_find_runtime_in("../lib/gneiss;../${CMAKE_INSTALL_LIBDIR}/gneiss"
  gneiss gneiss-tools gneiss-ldb gneiss-sst-dump)
gneiss_find_runtime_in(gneiss gneiss_embed gneiss_rocksdb_plugin)
gneiss_find_runtime_in(. gneiss_plugin_part)
install(TARGETS gneiss gneiss-tools gneiss-ldb gneiss-sst-dump RUNTIME COMPONENT programs)
# kafka-topics.sh and the others; it knows their names itself.
install(CODE "
  set(bin \"\$ENV{DESTDIR}\${CMAKE_INSTALL_PREFIX}/${CMAKE_INSTALL_BINDIR}\")
  set(emulator \"${CMAKE_CROSSCOMPILING_EMULATOR}\")
  execute_process(COMMAND \${emulator} \"\${bin}/gneiss-tools\" --make-links \"\${bin}\"
    COMMAND_ERROR_IS_FATAL ANY)"
  COMPONENT programs)
install(TARGETS gneiss_rocksdb_plugin LIBRARY DESTINATION ${CMAKE_INSTALL_LIBDIR} COMPONENT programs)
install(TARGETS gneiss_plugin_part
  LIBRARY DESTINATION ${CMAKE_INSTALL_LIBDIR}/gneiss COMPONENT programs)
if(TARGET gneiss_raft)
  set(notices ${PROJECT_BINARY_DIR}/THIRD_PARTY_NOTICES)
  if(NOT GNEISS_CONDA)  # for which vendor.py collects the licences
    set(of_cxx COMMAND ${PROJECT_SOURCE_DIR}/packaging/cxx_notices.sh >> ${notices}.new)
  endif()
  add_custom_command(OUTPUT ${notices}
    COMMAND ${PROJECT_SOURCE_DIR}/packaging/go_notices.sh ${GNEISS_GO_COMMAND} > ${notices}.new
    ${of_cxx}
    COMMAND ${CMAKE_COMMAND} -E rename ${notices}.new ${notices}
    DEPENDS packaging/go_notices.sh packaging/cxx_notices.sh gneiss_raft ${GNEISS_RAFT_LIBRARY}
    WORKING_DIRECTORY ${PROJECT_SOURCE_DIR}/server/cluster/raft/go
    VERBATIM)
  add_custom_target(go_notices ALL DEPENDS ${notices})
  # Not in CMAKE_INSTALL_LIBDIR: gneiss looks in ../lib/gneiss on every architecture.
  install(FILES ${GNEISS_RAFT_LIBRARY} DESTINATION lib/gneiss COMPONENT programs)
  install(FILES ${notices} DESTINATION ${CMAKE_INSTALL_DATADIR}/gneiss COMPONENT programs)
  set(CPACK_GNEISS_HAS_RAFT ON)
endif()
install(FILES packaging/gneiss.1 packaging/gneiss-tools.1
  DESTINATION ${CMAKE_INSTALL_MANDIR}/man1 COMPONENT programs)
install(FILES packaging/completion.bash
  DESTINATION ${CMAKE_INSTALL_DATADIR}/bash-completion/completions RENAME gneiss COMPONENT programs)
install(FILES packaging/gneiss.service packaging/server.properties LICENSE
  packaging/monitoring/grafana-dashboard.json packaging/monitoring/prometheus-alerts.yml
  DESTINATION ${CMAKE_INSTALL_DATADIR}/gneiss COMPONENT programs)
# Where a system looks for them, whatever the prefix: in the .deb alone.
install(FILES packaging/gneiss.service
  DESTINATION /lib/systemd/system COMPONENT system EXCLUDE_FROM_ALL)
install(FILES packaging/server.properties
  DESTINATION /etc/gneiss COMPONENT system EXCLUDE_FROM_ALL)

# Packages are those of a project that adds this one, or of packaging/conda/package.sh.
if(NOT PROJECT_IS_TOP_LEVEL OR GNEISS_CONDA)
  return()
endif()
set(CPACK_GENERATOR DEB TGZ)
set(CPACK_PACKAGE_VENDOR "Gneiss")
set(CPACK_PACKAGE_CONTACT "The Gneiss authors")
set(CPACK_PACKAGE_DESCRIPTION_SUMMARY "a broker for Kafka clients that keeps its data in RocksDB")
set(CPACK_PACKAGING_INSTALL_PREFIX /usr)
set(CPACK_STRIP_FILES ON)
set(CPACK_COMPONENTS_GROUPING ALL_COMPONENTS_IN_ONE)
set(CPACK_DEB_COMPONENT_INSTALL ON)
set(CPACK_ARCHIVE_COMPONENT_INSTALL ON)
set(CPACK_PROJECT_CONFIG_FILE "${PROJECT_SOURCE_DIR}/cmake/GneissPackageParts.cmake")
set(CPACK_DEBIAN_FILE_NAME DEB-DEFAULT)
set(CPACK_DEBIAN_PACKAGE_SECTION net)
set(CPACK_DEBIAN_PACKAGE_SHLIBDEPS ON)
set(CPACK_DEBIAN_PACKAGE_DEPENDS "ca-certificates, libcurl4, passwd")
set(CPACK_DEBIAN_PACKAGE_RECOMMENDS "libexpat1, libgssapi-krb5-2")  # S3 and Kerberos
if(GNEISS_CROSS_ARCH)
  set(CPACK_SYSTEM_NAME Linux-${CMAKE_SYSTEM_PROCESSOR})
  set(CPACK_DEBIAN_PACKAGE_ARCHITECTURE ${GNEISS_CROSS_ARCH})
  set(CPACK_DEBIAN_PACKAGE_SHLIBDEPS OFF)
  set(CPACK_GNEISS_PRINT_DEPENDS
    ${PROJECT_SOURCE_DIR}/packaging/arm64/depends.sh ${CMAKE_SYSROOT} ${PROJECT_BINARY_DIR})
endif()
# They have programs of the same names.
set(CPACK_DEBIAN_PACKAGE_CONFLICTS "confluent-kafka, confluent-server")
set(CPACK_DEBIAN_PACKAGE_CONTROL_EXTRA
  "${PROJECT_SOURCE_DIR}/packaging/deb/conffiles;${PROJECT_SOURCE_DIR}/packaging/deb/postinst"
  "${PROJECT_SOURCE_DIR}/packaging/deb/prerm;${PROJECT_SOURCE_DIR}/packaging/deb/postrm")
set(CPACK_DEBIAN_PACKAGE_CONTROL_STRICT_PERMISSION ON)
include(CPack)
