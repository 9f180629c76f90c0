// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "engine/api/quorum_store.h"

namespace gneiss::server {

// A QuorumStore in memory, with faults. A copy is a disk image.
// Threads: one at a time.
class MemoryQuorumStore : public engine::QuorumStore {
 public:
  Result<engine::QuorumState> Load() override;
  Status Write(const engine::QuorumState& change, engine::QuorumWriteOptions options) override;
  Status SetAside() override;
  bool WasSetAside() const override { return was_set_aside; }
  Status WriteProperties(const std::string&) override { return {}; }

  void CutPower() { written = synced; }
  void Wipe();

  engine::QuorumState written;
  engine::QuorumState synced;
  int sync_count = 0;
  bool was_set_aside = false;

  bool is_full = false;
  bool is_corrupt = false;
  bool fails_sync = false;
  // These break the contract, for tests that must notice it.
  bool ignores_sync = false;
  bool hides_errors = false;
};

}  // namespace gneiss::server
