// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "protocol/base/clock.h"
#include "protocol/base/mutex.h"
#include "protocol/base/worker.h"
#include "protocol/messages/create_topics.h"
#include "server/upstream/topics/topic_lookup.h"
#include "server/upstream/topics/topic_refresher.h"
#include "server/upstream/topics/topic_sync.h"

namespace gneiss::server {

// Follows the message of TOPIC_ALREADY_EXISTS.
inline constexpr char kExistsUpstreamHint[] =
    " DeleteTopics here does not delete it: delete it upstream, or through gneiss --proxy.";

// LinkedTopics keeps the linked topics in step with the upstream cluster: in the background
// (TopicRefresher), and on a second thread for the clients that wait. Lookups that arrive while one
// is under way are merged into the next. Threads: any; only Stop blocks.
class LinkedTopics {
 public:
  using Parts = LinkedTopicParts;
  using LookedUp = std::function<void(const TopicErrors&)>;  // only what upstream has said
  using Created = std::function<void(protocol::CreateTopicsResponse)>;

  // Subscribes to the metadata, which must stop changing before this is destroyed.
  explicit LinkedTopics(Parts parts);
  ~LinkedTopics();

  void Start();
  // REQUIRES: the client was stopped, if Start was called.
  void Stop() EXCLUDES(mutex_);

  UpstreamMode ModeFor(const std::string& name) const { return sync_.ModeFor(name); }
  // False if no pattern copies, and for upstream's own link: a lookup would cause another there.
  bool LooksUpFor(std::string_view client_id) const;

  // `done` runs once the copies exist or that has failed, and at once if upstream is too slow.
  void LookUp(TopicLookup lookup, LookedUp done) EXCLUDES(mutex_);
  // Creates the topics upstream, and then their copies.
  void Create(protocol::CreateTopicsRequest request, Created done) EXCLUDES(mutex_);

  // See TopicSync::ReplaceCache.
  void ReplaceCache(const std::string& topic, const Uuid& local_id) {
    refresher_.ReplaceCache(topic, local_id);
  }
  Offset PromotableOffset(const Partition& partition, std::chrono::milliseconds hold) const {
    return server::PromotableOffset(parts_, partition, hold);
  }

 private:
  static constexpr std::size_t kQueuedMax = 64;

  struct Work {
    TopicLookup lookup;
    std::vector<LookedUp> waiters;
  };

  bool HasCopyPattern() const;
  void RunMergedLookups() EXCLUDES(mutex_);
  void SetBusySince(std::optional<TimePoint> time) EXCLUDES(mutex_);
  TopicErrors RunLookup(const TopicLookup& lookup);
  void AutoCreate(const std::set<std::string>& names) const;
  protocol::CreateTopicsResponse RunCreation(const protocol::CreateTopicsRequest& request);

  const Parts parts_;
  const TopicSync sync_;
  TopicRefresher refresher_;

  Mutex mutex_;
  Work work_ GUARDED_BY(mutex_);
  std::optional<TimePoint> busy_since_ GUARDED_BY(mutex_);
  Worker worker_{"upstream-lookup", {.queued_max = kQueuedMax}};
};

protocol::CreateTopicsResponse UpstreamCreationTimedOut(
    const protocol::CreateTopicsRequest& request);

}  // namespace gneiss::server
