// SPDX-License-Identifier: Apache-2.0
#pragma once

namespace gneiss::engine {

// Set when this thread has failed to create the WAL for a new memtable. The same call of
// DBImpl::SwitchMemtable resets it (rocksdb_memtable_switch.cc).
inline thread_local bool memtable_switch_fails = false;

}  // namespace gneiss::engine
