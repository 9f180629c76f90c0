// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <vector>

#include "engine/base/rocks_status.h"
#include "engine/database/database.h"
#include "engine/format/format.h"

namespace gneiss::engine {

// One atomic write that bypasses the committer. REQUIRES: the partition is not open for appends.
inline Status WriteFacts(const Family& state, const std::vector<format::StateFact>& facts,
                         bool sync = false) {
  rocksdb::WriteBatch batch;
  for (const auto& [key, value] : facts) {
    (value ? batch.Put(state.handle(), key, *value) : batch.Delete(state.handle(), key))
        .PermitUncheckedError();  // only sizes beyond 4 GB fail
  }
  rocksdb::WriteOptions options;
  options.sync = sync;
  return FromRocks(state.db().Write(options, &batch), "write partition state");
}

}  // namespace gneiss::engine
