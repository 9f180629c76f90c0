// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <span>
#include <vector>

#include "server/share/partition/acquisition.h"
#include "server/share/partition/in_flight_records.h"

namespace gneiss::server {

// The keys of all records from some offset up to `end`, ascending. Null keys are left out.
struct HashedKeys {
  struct Key {
    std::int64_t offset = 0;
    std::uint64_t hash = 0;
  };
  std::vector<Key> keys{};
  std::int64_t end = 0;
};

// KeyOrder knows which offsets of a share partition wait for an earlier record of their key. A
// record blocks until its end is stored: otherwise the next leader could deliver it again after its
// successor. Keys with equal hashes only delay each other. Threads: its owner's.
class KeyOrder {
 public:
  struct Entry {
    std::int64_t offset = 0;
    std::uint64_t hash = 0;
    std::int32_t waiting = 0;  // behind it; only the first of a key counts them
    bool is_blocked = false;
    bool ends_with_write = false;
  };

  // The keys from here on are unknown, so no such offset may be acquired.
  std::int64_t hashed_end() const { return hashed_end_; }
  // The records with a key whose end is not stored, ascending.
  std::span<const Entry> entries() const { return entries_; }

  // REQUIRES: no available offset lies between hashed_end() and where `hashed` begins.
  void Add(const HashedKeys& hashed, const InFlightRecords& records);
  // A state write begins, which stores the end of all records that have ended.
  void BeginWrite(const InFlightRecords& records);
  void OnWritten();

  // The first offset from `from` on that is not known to be blocked; at most `last` + 1.
  std::int64_t NextUnblocked(std::int64_t from, std::int64_t last) const;
  // The parts of `batch` that are hashed and not blocked.
  std::vector<ShareLogBatch> UnblockedParts(const ShareLogBatch& batch) const;

 private:
  std::span<const Entry> From(std::int64_t offset) const;
  void FindBlocked();

  std::vector<Entry> entries_;
  std::int64_t hashed_end_ = 0;
};

}  // namespace gneiss::server
