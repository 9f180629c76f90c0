// SPDX-License-Identifier: Apache-2.0
#include "server/cluster/controller/deleted_names.h"

#include <chrono>
#include <cstddef>

#include "server/metadata/metadata_image.h"
#include "server/metadata/remote_configs.h"

namespace gneiss::server {
namespace {

// Shorter than the delay with which new groups begin (group.initial.rebalance.delay.ms): a group
// that is started again at once is to find the topic that it has created.
constexpr std::chrono::milliseconds kDeletedLately{2500};
constexpr std::chrono::seconds kReservedForUndo{30};
constexpr std::size_t kDeletedNamesMax = 1000;  // who deletes more does not ask about each

}  // namespace

void DeletedNames::Follow(const MetadataImage& before, const MetadataImage& after) {
  const std::vector<TopicChange> changes = ChangedTopics(before, after);
  if (changes.empty()) return;
  const TimePoint now = clock_.Now();
  const MutexLock lock(mutex_);
  std::erase_if(deleted_, [now](const auto& one) { return now - one.second > kDeletedLately; });
  std::erase_if(reserved_, [now](const auto& one) { return now >= one.second; });
  for (const TopicChange& change : changes) {
    if (change.after != nullptr) break;  // deletions come first
    if (before.Configs(ConfigResourceType::kTopic, change.before->name)
            .contains(kRemoteReplacingConfig))
      reserved_[change.before->name] = now + kReservedForUndo;
    if (deleted_.size() < kDeletedNamesMax) deleted_[change.before->name] = now;
  }
}

std::unordered_set<std::string> DeletedNames::Take(const std::vector<std::string>& names) {
  std::unordered_set<std::string> taken;
  const TimePoint now = clock_.Now();
  const MutexLock lock(mutex_);
  if (deleted_.empty()) return taken;
  for (const std::string& name : names) {
    const auto found = deleted_.find(name);
    if (found == deleted_.end()) continue;
    if (now - found->second <= kDeletedLately) taken.insert(name);
    deleted_.erase(found);
  }
  return taken;
}

void DeletedNames::RemoveReserved(std::vector<std::string>& names) {
  const TimePoint now = clock_.Now();
  const MutexLock lock(mutex_);
  for (const auto& [name, until] : reserved_) {
    if (now < until) std::erase(names, name);
  }
}

}  // namespace gneiss::server
