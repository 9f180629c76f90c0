// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <rocksdb/utilities/object_registry.h>

#include <string>

// The plugin's rocksdb::RegistrarFunc. It teaches `library` to make what our OPTIONS files name:
// the table properties collector and the compaction filter, which without a broker's rules keeps
// everything. Returns how many. Threads: any.
// NOLINTNEXTLINE(readability-identifier-naming): as RocksDB's plugins name it
extern "C" int register_gneiss(rocksdb::ObjectLibrary& library, const std::string& argument);
