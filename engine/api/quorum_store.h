// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <filesystem>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "protocol/base/result.h"
#include "protocol/base/shared_bytes.h"

namespace rocksdb {
class FileSystem;
}

namespace gneiss::engine {

// The store's directory, beside metadata/. The names of its siblings (a store that was set aside)
// begin with this and a dot.
inline constexpr std::string_view kQuorumDirectory = "quorum";

struct QuorumEntry {
  std::uint64_t index = 0;
  SharedBytes bytes{};
};

struct QuorumSnapshot {
  std::uint64_t index = 0;  // of the last entry that it covers
  SharedBytes metadata{};
  SharedBytes data{};
};

// A voter's durable state, or a change to it. All bytes are opaque to the store.
struct QuorumState {
  std::optional<SharedBytes> identity{};
  std::optional<SharedBytes> hard_state{};  // term, vote and commit index
  std::optional<QuorumSnapshot> snapshot{};
  std::vector<QuorumEntry> entries{};  // consecutive
};

struct QuorumWriteOptions {
  bool sync = true;
  bool discard_log = false;  // deletes all entries first
};

// QuorumStore holds the Raft state of one controller. All calls block.
// Threads: one at a time.
class QuorumStore {
 public:
  virtual ~QuorumStore() = default;

  // Opens or reopens the store, creating it if need be, and reads all of it.
  // Errors: kCorrupt if synced writes may be missing; kDiskFull; kUnsupportedVersion; kStorage.
  virtual Result<QuorumState> Load() = 0;

  // One atomic write. A snapshot deletes the entries that it covers; entries replace the log from
  // the first of them on. After an error the write may or may not have happened.
  // Errors: kDiskFull, after which Load may be tried; any other is final.
  virtual Status Write(const QuorumState& change, QuorumWriteOptions options) = 0;

  // Moves the contents out of the way, for an operator to inspect. Load then finds nothing.
  virtual Status SetAside() = 0;
  // Whether that has ever happened.
  virtual bool WasSetAside() const = 0;

  // Keeps `text` in the file meta.properties, for tools. REQUIRES: an identity was written.
  virtual Status WriteProperties(const std::string& text) = 0;
};

// A RocksDB in `directory`. Nothing is touched before Load. `files` is for tests.
std::unique_ptr<QuorumStore> MakeQuorumStore(std::filesystem::path directory,
                                             std::shared_ptr<rocksdb::FileSystem> files = nullptr);

}  // namespace gneiss::engine
