// SPDX-License-Identifier: Apache-2.0
#include "engine/repair/wal_cuts.h"

#include <algorithm>

namespace gneiss::engine {

void WalCuts::NoteDeleted(std::uint32_t family, std::string_view key, std::uint64_t sequence) {
  deleted_[{family, std::string(key)}] = sequence;
}

void WalCuts::NoteDeletedFrom(std::uint32_t family, std::string_view first,
                              std::uint64_t sequence) {
  deleted_from_[family].emplace_back(first, sequence);
}

void WalCuts::NoteFact(std::string_view key, std::string_view value) {
  const auto fact = format::DecodeFactKey(key);
  if (fact && (fact->kind == format::FactKind::kCut || fact->kind == format::FactKind::kFirstDirty))
    facts_.insert_or_assign(std::string(key), value);
}

bool WalCuts::IsDeletedLater(std::uint32_t family, std::string_view key,
                             std::uint64_t sequence) const {
  if (!deleted_.empty()) {
    const auto alone = deleted_.find({family, std::string(key)});
    if (alone != deleted_.end() && sequence < alone->second) return true;
  }
  const auto ranges = deleted_from_.find(family);
  return ranges != deleted_from_.end() &&
         std::ranges::any_of(ranges->second, [&](const auto& range) {
           return range.first <= key && sequence < range.second;
         });
}

std::optional<std::string> WalCuts::LastValue(const std::string& key) const {
  const auto fact = facts_.find(key);
  return fact == facts_.end() ? std::nullopt : std::optional(fact->second);
}

}  // namespace gneiss::engine
