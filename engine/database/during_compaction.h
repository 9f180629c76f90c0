// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <rocksdb/listener.h>

#include <functional>
#include <memory>
#include <string>

#include "engine/database/database.h"

namespace gneiss::engine {

// Calls `step` while RocksDB has a compaction of this damaged SST of the last level in progress,
// before that reads anything. The compaction then fails on the damage. Returns what `step` does, or
// why it was not called.
rocksdb::Status DuringCompactionOf(const Family& family, const std::string& table,
                                   const std::function<rocksdb::Status()>& step);

// To be among the database's listeners.
std::shared_ptr<rocksdb::EventListener> NewCompactionStepListener();

}  // namespace gneiss::engine
