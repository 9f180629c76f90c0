// SPDX-License-Identifier: Apache-2.0
#include "server/set_aside/catalog.h"
#include <algorithm>
#include <array>
#include "protocol/base/utc_text.h"
#include "server/base/text.h"

namespace gneiss::server {

Result<SetAsideEntries> ListEntries(std::span<const std::filesystem::path> log_dirs) {
  SetAsideEntries all;
  for (const std::filesystem::path& directory : log_dirs) {
    GNEISS_ASSIGN_OR_RETURN(const SetAsideEntries entries, engine::ListSetAside(directory));
    all.insert(all.end(), entries.begin(), entries.end());
  }
  return all;
}

Result<SetAsideEntries> SelectEntries(const SetAsideEntries& all,
                                      std::span<const std::string> names) {
  const auto matches = [](const engine::SetAsideEntry& entry, const std::string& name) {
    return !name.empty() && (entry.id == name || entry.tp.topic == name);
  };
  for (const std::string& name : names) {
    if (std::ranges::none_of(all, [&](const auto& entry) { return matches(entry, name); })) {
      return Fail(Errc::kNotFound, "No entry has the id or topic \"" + Quotable(name) +
                                       "\"; see gneiss set-aside list.");
    }
  }
  SetAsideEntries selected = all;
  std::erase_if(selected, [&](const engine::SetAsideEntry& entry) {
    return std::ranges::none_of(names, [&](const auto& name) { return matches(entry, name); });
  });
  return selected;
}

std::string EntryTable(const SetAsideEntries& entries) {
  constexpr std::size_t kColumns = 8;
  std::vector<std::array<std::string, kColumns>> rows{{"ID", "TOPIC", "PARTITION", "START-OFFSET",
                                                       "END-OFFSET", "BYTES", "REASON",
                                                       "SET-ASIDE-AT"}};
  for (const engine::SetAsideEntry& entry : entries) {
    rows.push_back({entry.id, entry.tp.topic.empty() ? "-" : entry.tp.topic,
                    std::to_string(entry.tp.partition.value()), std::to_string(entry.begin.value()),
                    std::to_string(entry.end.value()), std::to_string(entry.bytes), entry.reason,
                    entry.time == kNoTimestamp ? "-" : UtcText(entry.time)});
  }
  std::array<std::size_t, kColumns> widths{};
  for (const auto& row : rows) {
    for (std::size_t i = 0; i < kColumns; ++i) widths[i] = std::max(widths[i], row[i].size());
  }
  std::string text;
  for (const auto& row : rows) {
    for (std::size_t i = 0; i + 1 < kColumns; ++i)
      text += row[i] + std::string(widths[i] - row[i].size() + 2, ' ');
    text += row.back() + "\n";
  }
  return text;
}

Result<std::string> PurgeEntries(const SetAsideEntries& entries) {
  std::string text;
  for (const engine::SetAsideEntry& entry : entries) {
    if (!entry.path.empty()) GNEISS_RETURN_IF_ERROR(engine::PurgeSetAside(entry));
    text += "purged " + entry.id + "\n";
  }
  return text;
}

}  // namespace gneiss::server
