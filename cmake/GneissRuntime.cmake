# Our programs and libraries carry GCC's C++ runtime, since Debian's is too old for them. A process
# that loads the plugin or libgneiss.so already has the system's libstdc++.so.6, so ours has another
# name. Such a process takes from ours only the symbols that the system's lacks.
include(GNUInstallDirs)

# gneiss_find_runtime_in("DIRECTORY;..." TARGET...): for what is installed, relative to itself. The
# build has the same path, since CMake would pad another with entries that mean the working directory.
function(gneiss_find_runtime_in directories)
  if(NOT GNEISS_CONDA)
    list(REMOVE_DUPLICATES directories)
    list(TRANSFORM directories PREPEND $ORIGIN/)
    set_target_properties(${ARGN} PROPERTIES BUILD_WITH_INSTALL_RPATH ON
      INSTALL_RPATH "${directories}" INSTALL_RPATH_USE_LINK_PATH ON)  # also the user's own libraries
  endif()
endfunction()

# A conda environment has the runtime, and packaging/conda/vendor.py renames it for packages.
if(GNEISS_CONDA)
  return()
endif()

set(GNEISS_RUNTIME ${PROJECT_BINARY_DIR}/lib/gneiss/libstdc++-gneiss.so.6)
find_program(GNEISS_PATCHELF patchelf REQUIRED)
find_library(GNEISS_LIBSTDCXX stdc++ PATHS ${CMAKE_CXX_IMPLICIT_LINK_DIRECTORIES}
  NO_DEFAULT_PATH NO_CMAKE_FIND_ROOT_PATH REQUIRED)
if(${GNEISS_LIBSTDCXX} IS_NEWER_THAN ${GNEISS_RUNTIME})
  file(MAKE_DIRECTORY ${PROJECT_BINARY_DIR}/lib/gneiss)
  execute_process(COMMAND ${CMAKE_STRIP} -o ${GNEISS_RUNTIME}.new ${GNEISS_LIBSTDCXX}
    COMMAND_ERROR_IS_FATAL ANY)
  execute_process(COMMAND ${GNEISS_PATCHELF} --set-soname libstdc++-gneiss.so.6 ${GNEISS_RUNTIME}.new
    COMMAND_ERROR_IS_FATAL ANY)
  file(RENAME ${GNEISS_RUNTIME}.new ${GNEISS_RUNTIME})
endif()

add_link_options($<$<LINK_LANGUAGE:CXX>:-nostdlib++>)
# The archive of libgcc has the arithmetic that an older libgcc_s lacks.
string(APPEND CMAKE_CXX_STANDARD_LIBRARIES " \"${GNEISS_RUNTIME}\" -lm -lgcc")
set(CMAKE_BUILD_RPATH ${PROJECT_BINARY_DIR}/lib/gneiss)
foreach(component programs library)
  install(FILES ${GNEISS_RUNTIME} DESTINATION ${CMAKE_INSTALL_LIBDIR}/gneiss COMPONENT ${component})
endforeach()
