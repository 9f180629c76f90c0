// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstddef>
#include <cstdint>
#include <list>
#include <memory>
#include <span>
#include <string_view>
#include <unordered_map>
#include <vector>

#include "protocol/base/ids.h"
#include "protocol/base/uuid.h"
#include "server/base/fetch_epoch.h"
#include "server/replica/fetch/fetch_target.h"
#include "server/replica/fetch/fetched_partition.h"
#include "server/replica/fetch/log_notices.h"

namespace gneiss::server {

// How the topics of a session are named; a session never changes from one to the other.
enum class TopicNaming { kByName, kById };

inline constexpr std::int32_t kNoFetchSession = 0;

// FetchSession is the set of partitions that a client fetches over and over (KIP-227), with what it
// was last told of each, so that requests and answers carry only what changed.
// A partition that the client has read to its end may become idle: fetches then skip it until its
// log has news or the client names it. Threads: one at a time.
class FetchSession {
 public:
  FetchSession(std::int32_t id, TopicNaming naming) : id_(id), naming_(naming) {}
  ~FetchSession() { ActivateAll(); }
  FetchSession(const FetchSession&) = delete;
  FetchSession& operator=(const FetchSession&) = delete;

  std::int32_t id() const { return id_; }
  TopicNaming naming() const { return naming_; }
  std::size_t size() const { return by_key_.size(); }
  std::int32_t epoch() const { return epoch_; }  // what the next request must carry
  void AdvanceEpoch() { epoch_ = NextFetchEpoch(epoch_); }

  // Takes over an incremental request: changes or adds `wanted`, then drops `forgotten`.
  void Update(std::span<const FetchTarget> wanted, std::span<const ForgottenTarget> forgotten);

  // All partitions that are not idle, in the order in which they are to be read.
  std::vector<FetchTarget> Targets() const;

  // Remembers what the client is told of each partition. `answers[i]` belongs to the i-th of
  // Targets(), between which and now the session has not changed. `must_send[i]` says whether the
  // answer has anything that the client does not know. Partitions with records move to the end,
  // so that one that is always full cannot starve the others.
  // `idle_logs` is empty, or has for each answer the log to watch if its partition becomes idle.
  using IdleLogs = std::span<const std::shared_ptr<engine::PartitionLog>>;
  std::vector<bool> NoteAnswers(std::span<const FetchedPartition> answers, IdleLogs idle_logs = {});

  // Null if no partition is idle.
  std::shared_ptr<LogNotices> notices() const { return idle_.empty() ? nullptr : notices_; }
  // These append idle partitions to Targets().
  void ActivateNoticed();
  void ActivateAll();

 private:
  struct Entry {
    FetchTarget target;
    Offset told_high_watermark = kNoOffset;
    Offset told_log_start = kNoOffset;
    std::uint64_t ticket = 0;  // 0: it is not idle
    std::weak_ptr<engine::PartitionLog> log{};
    engine::PartitionLog::WatchId watch = 0;
  };
  struct Key {
    std::string_view name;  // points into the entry's topic
    Uuid id;
    PartitionId partition;
    bool operator==(const Key&) const = default;
  };
  struct KeyHash {
    std::size_t operator()(const Key& key) const noexcept;
  };
  using Entries = std::list<Entry>;

  static Key KeyOf(const FetchTopic& topic, PartitionId partition) {
    return {topic.name, topic.id, partition};
  }
  static bool Note(Entry& entry, const FetchedPartition& answer);
  void MakeIdle(Entries::iterator entry, const std::shared_ptr<engine::PartitionLog>& log);
  void Activate(Entries::iterator entry);

  const std::int32_t id_;
  const TopicNaming naming_;
  std::int32_t epoch_ = NextFetchEpoch(kInitialFetchEpoch);
  Entries entries_;  // those that are not idle
  Entries idle_;
  std::unordered_map<Key, Entries::iterator, KeyHash> by_key_;
  std::unordered_map<std::uint64_t, Entries::iterator> by_ticket_;
  std::uint64_t last_ticket_ = 0;
  const std::shared_ptr<LogNotices> notices_ = std::make_shared<LogNotices>();
};

}  // namespace gneiss::server
