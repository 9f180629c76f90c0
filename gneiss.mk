# SPDX-License-Identifier: Apache-2.0
# For RocksDB's own build, with this repository at plugin/gneiss and ROCKSDB_PLUGINS=gneiss
# (docs/inspecting-data.md). RocksDB's CMake build reads it too, so each value has to stay on one line.
gneiss_SOURCES = engine/plugin/registration.cc engine/rocks/batch_properties.cc engine/rocks/log_filter.cc engine/rocks/time_marks.cc engine/format/format.cc protocol/base/base64.cc protocol/base/crc32c.cc protocol/base/result.cc protocol/base/uuid.cc protocol/records/record_batch.cc
gneiss_FUNC = register_gneiss
gneiss_LIBS = crypto glog isal
gneiss_LDFLAGS = $(addprefix -l,$(gneiss_LIBS))
gneiss_COMPILE_FLAGS = -std=c++23 -DGLOG_USE_GLOG_EXPORT -Wno-error

# Only our sources get these flags, which gneiss_CXXFLAGS would give to all of RocksDB.
$(foreach source,$(gneiss_SOURCES:.cc=),%$(source).o %$(source).cc.d): \
  CXXFLAGS += $(gneiss_COMPILE_FLAGS) -Iplugin/gneiss
