// SPDX-License-Identifier: Apache-2.0
#include "server/set_aside/set_aside_service.h"
#include <glog/logging.h>
#include <algorithm>
#include "server/base/text.h"

namespace gneiss::server {

Result<std::string> SetAsideService::Serve(const HttpParameters& parameters) {
  const auto value = [&parameters](const char* name) {
    const auto found = parameters.find(name);
    return found == parameters.end() ? std::string() : found->second;
  };
  GNEISS_ASSIGN_OR_RETURN(SetAsideEntries entries, ListWithStrays());
  const std::string action = value("action"), names = value("names");
  const std::vector<std::string_view> split = SplitList(names);
  if (!split.empty() || (action != "list" && value("all") != "true")) {
    GNEISS_ASSIGN_OR_RETURN(
        entries, SelectEntries(entries, std::vector<std::string>(split.begin(), split.end())));
  }
  if (action == "list") {
    std::string table = EntryTable(entries);
    for (const engine::LogDirUsage& directory : parts_.engine.LogDirs()) {
      if (!directory.online) table += "not listed, since it is offline: " + directory.path + "\n";
    }
    return table;
  }
  if (action != "restore" && action != "purge")
    return Fail(Errc::kInvalidArgument, "The action must be list, restore or purge.");
  if (is_busy_.exchange(true))
    return Fail(Errc::kAlreadyExists, "Another restore or purge is running.");
  const std::shared_ptr<void> turn(nullptr, [this](void*) { is_busy_ = false; });
  Result<std::string> text = action == "purge"
                                 ? Purge(entries)
                                 : Restore(entries, {value("topic"), value("append") == "true"});
  LOG(INFO) << "set-aside " << action << ": " << (text ? *text : text.error().detail);
  return text;
}

Result<SetAsideEntries> SetAsideService::ListOnline() const {
  std::vector<std::filesystem::path> online;
  for (const engine::LogDirUsage& directory : parts_.engine.LogDirs()) {
    if (directory.online) online.emplace_back(directory.path);
  }
  return ListEntries(online);
}

bool SetAsideService::IsStray(const MetadataImage& image, const Uuid& topic_id,
                              PartitionId id) const {
  const auto topic = image.FindTopic(topic_id);
  const auto index = static_cast<std::size_t>(id.value());
  if (topic == nullptr || index >= topic->partitions.size()) return true;
  const PartitionImage& partition = topic->partitions[index];
  return !partition.HasReplica(parts_.self) && partition.leader != parts_.self;
}

Result<SetAsideEntries> SetAsideService::ListWithStrays() const {
  GNEISS_ASSIGN_OR_RETURN(SetAsideEntries entries, ListOnline());
  GNEISS_ASSIGN_OR_RETURN(const SetAsideEntries unclaimed, parts_.engine.DescribeUnclaimed());
  const MetadataImagePtr image = parts_.metadata.image();
  for (const engine::SetAsideEntry& entry : unclaimed) {
    if (IsStray(*image, entry.topic_id, entry.tp.partition)) entries.push_back(entry);
  }
  return entries;
}

// A stray partition is read through an entry that lasts for this call.
Result<std::string> SetAsideService::Restore(const SetAsideEntries& entries,
                                             const RestoreTarget& target) const {
  SetAsideEntries readable, temporary;
  GNEISS_ASSIGN_OR_RETURN(const SetAsideEntries before, ListOnline());
  const std::shared_ptr<void> cleanup(nullptr,
                                      [&](void*) { std::ignore = PurgeEntries(temporary); });
  for (engine::SetAsideEntry entry : entries) {
    if (entry.path.empty()) {
      GNEISS_ASSIGN_OR_RETURN(const auto linked,
                              parts_.engine.SetAside({entry.topic_id, entry.tp.partition},
                                                     engine::SetAsideReason::kStray));
      if (!linked) continue;
      entry.path = linked->path;
      if (std::ranges::count(before, entry.path, &engine::SetAsideEntry::path) == 0)
        temporary.push_back(entry);
    }
    if (std::ranges::count(readable, entry.path, &engine::SetAsideEntry::path) == 0)
      readable.push_back(entry);
  }
  const InternalClient client(parts_.sender(),
                              {.client_id = "gneiss-set-aside", .is_broker = true});
  return RestoreEntries(readable, target, client, parts_.metadata, parts_.config);
}

Result<std::string> SetAsideService::Purge(const SetAsideEntries& entries) const {
  for (const engine::SetAsideEntry& entry : entries) {
    if (!entry.path.empty()) continue;
    if (!IsStray(*parts_.metadata.image(), entry.topic_id, entry.tp.partition)) {
      return Fail(Errc::kAlreadyExists, entry.id + " has been assigned to this broker again.");
    }
    parts_.engine.DropPartition(entry.tp, entry.topic_id);
  }
  return PurgeEntries(entries);
}

void SetAsideService::AddMetricsTo(MetricFamilies& out) const {
  auto count = out.Gauge("gneiss_set_aside_entries",
                         "Ranges of records that were set aside, and not purged yet.");
  auto size = out.Gauge("gneiss_set_aside_bytes", "Size of their files.");
  if (const Result<SetAsideEntries> entries = ListOnline()) {
    std::uint64_t bytes = 0;
    for (const engine::SetAsideEntry& entry : *entries) bytes += entry.bytes;
    count.Add({}, std::uint64_t{entries->size()});
    size.Add({}, bytes);
  }
  const MetadataImagePtr image = parts_.metadata.image();
  const auto strays = std::ranges::count_if(parts_.engine.Unclaimed(), [&](const auto& one) {
    return IsStray(*image, one.topic_id, one.partition);
  });
  out.Gauge("gneiss_stray_partitions",
            "Partitions on disk that the metadata do not assign to this broker.")
      .Add({}, static_cast<std::uint64_t>(strays));
}

}  // namespace gneiss::server
