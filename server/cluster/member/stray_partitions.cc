// SPDX-License-Identifier: Apache-2.0
#include "server/cluster/member/stray_partitions.h"

#include <algorithm>
#include <chrono>
#include <cstddef>
#include <map>
#include <string>
#include <utility>

#include <glog/logging.h>

#include "server/base/text.h"
#include "server/cluster/controller/node_properties.h"
#include "server/metadata/metadata_recovery.h"

namespace gneiss::server {
namespace {

using Stored = engine::Engine::StoredPartition;

constexpr TimestampMs kPatienceMs = std::chrono::milliseconds(std::chrono::hours(24)).count();

using Since = std::map<std::string, TimestampMs>;

// When each was first missed. What is not readable counts as missed from now on.
Since ReadMissed(engine::MetadataLog& log) {
  Since since;
  const Result<std::string> text = log.GetProperty(kStrayTopicsProperty);
  if (!text) return since;
  for (const auto& [missed, time] : SplitPairs(*text).value_or(Pairs())) {
    if (const auto ms = ParseNumber<TimestampMs>(time)) since.emplace(missed, *ms);
  }
  return since;
}

void WriteMissed(engine::MetadataLog& log, const Since& since) {
  std::string text;
  for (const auto& [missed, ms] : since) {
    text += (text.empty() ? "" : ",") + missed + ":" + std::to_string(ms);
  }
  const Status written = log.SetProperty(kStrayTopicsProperty, text);
  LOG_IF(WARNING, !written)
      << "cluster: cannot record when stray partitions were found, so they are kept longer error="
      << written.error().detail;
}

}  // namespace

StrayPartitions::StrayPartitions(Parts parts, std::span<const Stored> unclaimed)
    : parts_(std::move(parts)) {
  std::set<std::string> missed;
  std::size_t strays = 0;
  for (const Stored& partition : unclaimed) {
    if (!IsStray(partition)) continue;
    ++strays;
    missed.insert(MissedWith(partition));
  }
  const std::size_t here = CountReplicas();
  are_most_ = strays > here;
  std::set<std::string> for_long = MissedForLong(missed);
  if (!are_most_) {
    if (!IsInRecovery(*parts_.image)) given_up_ = std::move(for_long);
    return;
  }
  LOG(ERROR) << "cluster: most partitions on disk are not assigned to this broker, so they are "
                "kept, offline; check that the controllers are the right ones and their metadata "
                "is intact strays="
             << strays << " others=" << here;
}

bool StrayPartitions::IsStray(const Stored& partition) const {
  const auto topic = parts_.image->FindTopic(partition.topic_id);
  if (topic == nullptr) return !parts_.is_removed(partition.topic_id);
  // Topics do not lose partitions, so one that the metadata lack alone is not for them to judge.
  const auto index = static_cast<std::size_t>(partition.partition.value());
  return index < topic->partitions.size() && !topic->partitions[index].HasReplica(parts_.self);
}

// A topic that is known may lose its partitions here one by one, and each has a day of its own.
std::string StrayPartitions::MissedWith(const Stored& partition) const {
  std::string missed = partition.topic_id.ToString();
  if (parts_.image->FindTopic(partition.topic_id) != nullptr) {
    missed += "/" + std::to_string(partition.partition.value());
  }
  return missed;
}

std::size_t StrayPartitions::CountReplicas() const {
  std::size_t count = 0;
  for (const auto& [name, topic] : parts_.image->topics()) {
    count += static_cast<std::size_t>(std::ranges::count_if(
        topic->partitions, [&](const auto& one) { return one.HasReplica(parts_.self); }));
  }
  return count;
}

std::set<std::string> StrayPartitions::MissedForLong(const std::set<std::string>& missed) const {
  const Since before = ReadMissed(parts_.log);
  Since since;
  std::set<std::string> for_long;
  for (const std::string& one : missed) {
    const auto known = before.find(one);
    const TimestampMs first = known == before.end() ? parts_.now : known->second;
    since.emplace(one, first);
    if (parts_.now - first >= kPatienceMs) for_long.insert(one);
  }
  if (since != before) WriteMissed(parts_.log, since);
  return for_long;
}

bool StrayPartitions::IsGone(const Stored& partition) const {
  if (IsStray(partition)) return given_up_.contains(MissedWith(partition));
  return parts_.image->FindTopic(partition.topic_id) == nullptr;  // it was deleted
}

}  // namespace gneiss::server
