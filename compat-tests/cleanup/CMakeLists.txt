# SPDX-License-Identifier: Apache-2.0
# Gneiss's cleaner over batches from a file, for test_transactions.py.
if(NOT GNEISS_TESTS)
  return()
endif()

gneiss_test_program(clean_log LONG SOURCES clean_log.cc DEPS gneiss_engine_testing)
