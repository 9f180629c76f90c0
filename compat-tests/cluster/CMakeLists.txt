# SPDX-License-Identifier: Apache-2.0
# What disks.py puts between a broker and its files.
add_library(compat_faulty_disk MODULE faulty_disk.cc)
set_target_properties(compat_faulty_disk PROPERTIES
  LIBRARY_OUTPUT_DIRECTORY ${PROJECT_BINARY_DIR}/tests)
# It is also loaded into programs without a sanitizer's runtime.
target_compile_options(compat_faulty_disk PRIVATE -fno-sanitize=all)
