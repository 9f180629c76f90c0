// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <chrono>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <span>
#include <utility>
#include <vector>

#include <boost/asio/awaitable.hpp>

#include "engine/api/joint_append.h"
#include "engine/api/partition_log.h"
#include "protocol/base/clock.h"
#include "protocol/base/ids.h"
#include "protocol/records/validate.h"
#include "server/base/error_mapping.h"
#include "server/base/loops/completions.h"
#include "server/metadata/metadata_source.h"
#include "server/replica/partitions/partition_table.h"

namespace gneiss::server {

// The end of a producer's transaction, as its coordinator decided.
struct TransactionMarker {
  ProducerId producer_id;
  std::int16_t producer_epoch = -1;  // of the marker: with version 2 the one after the producer's
  bool committed = false;
  std::int32_t coordinator_epoch = 0;
  std::int16_t transaction_version = 0;  // by which the transaction's client went (KIP-890)
  bool sync = false;                     // fsynced in the partitions that this broker leads
};

// The same with the partitions that are to hear of it.
struct MarkerOrder {
  TransactionMarker marker;
  std::vector<TopicPartition> partitions;
};

records::ValidatedBatch MakeMarkerBatch(const TransactionMarker& marker, const TopicConfig& config,
                                        TimestampMs now);

// A batch of the transaction coordinator's, and the partition of its log that it goes to.
struct CoordinatorAppend {
  PartitionPtr partition;
  records::ValidatedBatch batch;
};

// TransactionMarkers ends transactions in their partitions: those that this broker leads, and for
// its own coordinator those of others, too. Threads: any.
class TransactionMarkers {
 public:
  // Told of each marker in a partition of __consumer_offsets when it is written, in the order of
  // its log and before WriteMarkers answers. Called on the thread that writes; must not block.
  using GroupMarker = std::function<void(PartitionId, const TransactionMarker&)>;

  // Has another broker end the transaction in partitions that it leads. The last argument is to be
  // called once, on any thread, with a code for each.
  using Elsewhere = std::function<void(BrokerId leader, const TransactionMarker&,
                                       const std::vector<TopicPartition>&,
                                       std::move_only_function<void(std::vector<ErrorCode>)>)>;

  struct Parts {
    MetadataSource& metadata;
    PartitionTable& partitions;
    Clock& clock;
    BrokerId self;
    Elsewhere elsewhere{};  // empty: there are no other brokers
    // Whether so few replicas are in sync that a marker could not become safe now. It would hold up
    // those of the other partitions. Empty: never.
    std::function<bool(const Partition&)> lacks_replicas{};
    std::chrono::milliseconds replica_timeout{25'000};  // to reach the ISR; below a peer's timeout
  };
  TransactionMarkers(const Parts& parts, GroupMarker on_group_marker)
      : parts_(parts), on_group_marker_(std::move(on_group_marker)) {}

  // One code for each partition, in order, and one for `completion` if there is one, which only
  // this broker's coordinator has. Without it partitions that are led elsewhere are refused:
  // whoever asks is to find their leaders himself.
  //
  // `completion` is written only if all markers are. Markers that lie in its store go into one
  // RocksDB write batch with it: a reader that has seen one of them finds all. They come last: if a
  // marker elsewhere fails, they are not written and answer kNotEnoughReplicas, and so does
  // `completion`. To try again is harmless: a marker without an open transaction changes nothing.
  //
  // A partition with too few replicas in sync gets no marker and answers kNotEnoughReplicas. One
  // whose marker does not reach the ISR answers kRequestTimedOut (MarkerWait).
  //
  // Codes: kInvalidProducerEpoch and kTransactionCoordinatorFenced are final, and so is
  // kUnknownTopicOrPartition if the topic was deleted; after all others it is to be tried again.
  boost::asio::awaitable<std::vector<ErrorCode>> WriteMarkers(
      TransactionMarker marker, std::vector<TopicPartition> partitions,
      std::optional<CoordinatorAppend> completion);

  // Ends several transactions at the same time, without completions: each waits until its markers
  // are safe, and the others need not wait along. One list of codes for each order.
  boost::asio::awaitable<std::vector<std::vector<ErrorCode>>> WriteOrders(
      std::vector<MarkerOrder> orders);

 private:
  // A partition that gets a marker, and where its code belongs.
  struct Target {
    PartitionPtr partition;
    std::size_t index = 0;
  };
  struct Targets {
    std::vector<Target> alone;
    std::vector<Target> joined;                              // in one write with the completion
    std::map<BrokerId, std::vector<std::size_t>> elsewhere;  // by leader; where their codes belong
  };
  using Codes = std::vector<ErrorCode>;

  // As WriteMarkers, which answers what this throws.
  boost::asio::awaitable<Codes> TryToWrite(TransactionMarker marker,
                                           std::vector<TopicPartition> partitions,
                                           std::optional<CoordinatorAppend> completion) const;
  Targets FindTargets(const std::vector<TopicPartition>& partitions,
                      const CoordinatorAppend* completion, Codes& codes) const;
  engine::JointAppend AppendOf(const TransactionMarker& marker, const Target& target,
                               engine::AppendDone done) const;
  void Append(const TransactionMarker& marker, const Target& target, engine::AppendDone done) const;
  using CodesOfOthers = Completions<Codes>;
  // Null: no partition is led elsewhere.
  std::shared_ptr<CodesOfOthers> WriteElsewhere(const TransactionMarker& marker,
                                                const std::vector<TopicPartition>& partitions,
                                                const Targets& targets) const;
  boost::asio::awaitable<void> WriteAlone(const TransactionMarker& marker,
                                          std::span<const Target> targets, Codes& codes) const;
  boost::asio::awaitable<bool> WriteTogether(const TransactionMarker& marker,
                                             std::span<const Target> targets,
                                             const CoordinatorAppend& completion,
                                             Codes& codes) const;

  const Parts parts_;
  const GroupMarker on_group_marker_;
};

}  // namespace gneiss::server
