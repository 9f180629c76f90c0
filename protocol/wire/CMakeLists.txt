# SPDX-License-Identifier: Apache-2.0
# Kafka's primitive types.

gneiss_library(gneiss_wire
  SOURCES dump.cc reader.cc records.cc scanner.cc writer.cc
  DEPS gneiss_base)

gneiss_test(wire_test
  SOURCES reader_test.cc writer_test.cc
  DEPS gneiss_wire)
