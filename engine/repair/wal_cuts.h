// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "engine/format/format.h"

namespace gneiss::engine {

// WalCuts is what a write-ahead log tells of logs whose end was cut off.
//
// A log goes on behind a cut, so other batches get the keys of those that were deleted. They may
// lie in files that the write-ahead log knows nothing of, for they came there as segments. If it
// was just replayed over the files, the old batches would come in their place, or none.
class WalCuts {
 public:
  // To be told in the order of the log. `sequence` is RocksDB's number of the operation.
  void NoteDeleted(std::uint32_t family, std::string_view key, std::uint64_t sequence);
  void NoteDeletedFrom(std::uint32_t family, std::string_view first, std::uint64_t sequence);
  void NoteFact(std::string_view key, std::string_view value);

  // Whether the log itself deletes later what it writes there.
  bool IsDeletedLater(std::uint32_t family, std::string_view key, std::uint64_t sequence) const;
  // What it says last of a partition's cut or first dirty offset.
  std::optional<std::string> LastValue(const std::string& key) const;

 private:
  using Sequence = std::uint64_t;
  std::map<std::pair<std::uint32_t, std::string>, Sequence> deleted_;
  std::map<std::uint32_t, std::vector<std::pair<std::string, Sequence>>> deleted_from_;
  std::map<std::string, std::string, std::less<>> facts_;
};

}  // namespace gneiss::engine
