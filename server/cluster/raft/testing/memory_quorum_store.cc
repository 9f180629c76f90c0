// SPDX-License-Identifier: Apache-2.0
#include "server/cluster/raft/testing/memory_quorum_store.h"

namespace gneiss::server {

Result<engine::QuorumState> MemoryQuorumStore::Load() {
  if (is_corrupt) return Fail(Errc::kCorrupt, "the store is damaged");
  return written;
}

Status MemoryQuorumStore::Write(const engine::QuorumState& change,
                                engine::QuorumWriteOptions options) {
  if (is_full && !hides_errors) return Fail(Errc::kDiskFull, "the disk is full");
  if (fails_sync && options.sync) return Fail(Errc::kStorage, "fsync failed");
  if (change.identity) written.identity = change.identity;
  if (change.hard_state) written.hard_state = change.hard_state;
  if (change.snapshot) written.snapshot = change.snapshot;
  std::erase_if(written.entries, [&](const engine::QuorumEntry& entry) {
    return options.discard_log || (change.snapshot && entry.index <= change.snapshot->index) ||
           (!change.entries.empty() && entry.index >= change.entries.front().index);
  });
  written.entries.insert(written.entries.end(), change.entries.begin(), change.entries.end());
  if (options.sync && !ignores_sync && !is_full) {
    synced = written;
    ++sync_count;
  }
  return {};
}

Status MemoryQuorumStore::SetAside() {
  Wipe();
  was_set_aside = true;
  return {};
}

void MemoryQuorumStore::Wipe() {
  written = synced = {};
  is_corrupt = was_set_aside = false;
}

}  // namespace gneiss::server
