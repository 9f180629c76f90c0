// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <chrono>
#include <functional>
#include <memory>
#include <optional>
#include <set>
#include <span>
#include <string>
#include <vector>

#include "engine/api/object_store.h"
#include "engine/tier/bucket_format.h"
#include "engine/tier/object_format.h"

namespace gneiss::engine::tier {

// Whether a key is missing or damaged, as opposed to a store that is unavailable.
template <class T>
bool IsLoss(const Result<T>& result) {
  return !result &&
         (result.error().code == Errc::kNotFound || result.error().code == Errc::kCorrupt);
}

// A single wrong response must not count as a loss.
template <class Read>
std::invoke_result_t<Read> ConfirmingLoss(const Read& read) {
  auto result = read();
  for (int retry = 0; retry < 2 && IsLoss(result); ++retry) result = read();
  return result;
}

// PartitionBucket is the manifest and the objects of one partition. Each write of the manifest is
// conditional, and an object is deleted only when no such write can name it any more. After an
// error, only Load and DeleteUncommitted may follow. All calls block. Threads: one at a time.
//
// All deletions of a live topic's objects pass through Replace. An object that has records below
// the new log start, or is damaged, stays for the delete delay. Any other was rewritten from the
// log, so it has nothing but values that compaction has erased, and goes at once.
class PartitionBucket {
 public:
  PartitionBucket(ObjectStore& store, std::string prefix)
      : store_(store), prefix_(std::move(prefix)) {}

  const std::string& prefix() const { return prefix_; }
  // Empty unless one was found or written.
  const std::shared_ptr<const Manifest>& manifest() const { return manifest_; }
  bool has_manifest() const { return has_manifest_; }

  struct Rules {
    TimestampMs now = 0;
    std::chrono::milliseconds delete_delay = std::chrono::milliseconds::max();
    TimestampMs guarded_now = now;  // Clock::GuardedMs for that delay
  };
  void SetRules(const Rules& rules) { rules_ = rules; }
  TimestampMs now() const { return rules_.now; }

  // After kCorrupt, a Claim may replace the manifest.
  Status Load();
  Status List();
  const std::set<std::string>& listed() const { return listed_; }
  std::set<std::string> Unnamed(std::set<std::string> keys) const;
  // For a correction of the stored manifest that is not written yet.
  void Assume(Manifest manifest);
  // kWouldBlock if it was replaced since Load.
  Status CheckUnchanged() const;
  // After Load and List. Replaces the manifest, which fences earlier writers, and sweeps their
  // orphans.
  // kFencedLeaderEpoch: it has a later generation or leader epoch.
  Status Claim(Manifest next, const RemoteOwner& owner, LeaderEpoch leader_epoch);

  Status Put(const RemoteObject& object, const ObjectStore::Body& body);
  Status MarkReplaced(const RemoteObject& object);  // see kReplacedSuffix
  Status Commit(Manifest next) { return Replace(std::move(next), {}); }
  // Deletes the dropped objects whose delay is over.
  Status PurgeDropped();
  // Deletes what was put and is not committed. A successor may have swept before it arrived.
  Status DeleteUncommitted();

  Result<std::string> Read(const RemoteObject& object,
                           std::optional<ObjectStore::Range> range) const;
  Result<ObjectTail> ReadTail(const RemoteObject& object) const;
  // Nothing without objects, or if the last one is lost: that must not stop the partition.
  Result<std::optional<ObjectTail>> ReadLastTail(std::span<const RemoteObject> objects) const;
  // Calls `visit` with the verified batches of each block, or with none if it is lost.
  using BlockVisitor = std::function<Status(const ObjectTail::Block&, std::vector<SharedBytes>)>;
  Status ReadBlocks(const RemoteObject& object, std::span<const ObjectTail::Block> blocks,
                    const BlockVisitor& visit) const;
  bool is_interrupted() const { return store_.is_interrupted(); }

 private:
  Status Replace(Manifest next, std::set<std::string> candidates);
  bool IsPastDelay(const DroppedObject& dropped) const;
  Status DeleteUnnamed(std::set<std::string> keys) const;

  ObjectStore& store_;
  const std::string prefix_;
  std::shared_ptr<const Manifest> manifest_ = std::make_shared<const Manifest>();
  std::string etag_;
  bool has_manifest_ = false;
  Rules rules_;
  std::set<std::string> listed_;
  std::set<std::string> uncommitted_;
  std::optional<std::string> undecided_etag_;  // the condition of a write that may still happen
};

}  // namespace gneiss::engine::tier
