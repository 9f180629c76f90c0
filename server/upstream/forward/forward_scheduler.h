// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <vector>

#include "server/upstream/client/upstream_client.h"
#include "server/upstream/forward/forward_report.h"
#include "server/upstream/forward/forward_sender.h"
#include "server/upstream/forward/forwarded_partition.h"

namespace gneiss::server {

class MetadataSource;

// ForwardScheduler hands the partitions that have records to the sender of their upstream leader,
// for one round at a time. It blocks on the disk and the group coordinator, but never on upstream,
// so cursors and metrics are maintained during an outage. Threads: one.
class ForwardScheduler {
 public:
  // `wake` asks for a call of Poll, from any thread.
  ForwardScheduler(UpstreamClient& client, OffsetsClient& offsets, const MetadataSource& metadata,
                   std::function<void()> wake);

  void SetPartitions(const std::vector<PartitionPtr>& partitions);
  // Returns when to call it again at the latest.
  TimePoint Poll();

 private:
  struct Entry {
    Entry(UpstreamMetrics& metrics, const PartitionPtr& local)
        : partition{.local = local}, report(metrics, local) {}
    ~Entry();

    ForwardedPartition partition;  // belongs to a sender while is_in_round
    ForwardReport report;
    bool is_in_round = false;
    engine::PartitionLog::WatchId watch = 0;
    Offset watched = kNoOffset;
  };
  using Entries = std::vector<std::shared_ptr<Entry>>;

  struct Destination {
    Entries ready;
    Entries in_round;
    TimePoint next_round;
    std::unique_ptr<ForwardSender> sender;  // destroyed first
  };

  void CollectRounds();
  void LoadCursors();
  void Schedule(const std::shared_ptr<Entry>& entry);
  void Watch(Entry& entry, Offset high_watermark);
  // kAnyUpstreamBroker: the topic has to be created. Nothing: the partition has to wait.
  std::optional<BrokerId> Route(ForwardedPartition& partition);
  void ComparePartitionCounts(ForwardedPartition& partition, const client::TopicMetadata& upstream);
  void StartRound(BrokerId broker, Destination& destination);
  void CommitIdleCursors();
  // If it is not, Poll is called again then.
  bool IsDue(TimePoint time);

  // On a sender's thread.
  void Send(const ForwardedPartitions& partitions, UpstreamConnection& connection) const;
  void CreateTopics(const ForwardedPartitions& partitions) const;

  UpstreamClient& client_;
  OffsetsClient& offsets_;
  const MetadataSource& metadata_;
  const std::function<void()> wake_;
  TimePoint now_;
  TimePoint next_poll_;
  TimePoint next_reload_;
  TimePoint next_idle_commit_;
  std::vector<BrokerId> brokers_;
  std::map<TopicPartition, std::shared_ptr<Entry>> entries_;
  std::map<BrokerId, Destination> destinations_;
};

}  // namespace gneiss::server
