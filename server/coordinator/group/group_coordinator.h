// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include <boost/asio/any_io_executor.hpp>

#include "server/base/internal_topic_names.h"
#include "server/config/broker_config.h"
#include "server/coordinator/group/group_shard.h"
#include "server/coordinator/group/share/share_group_api.h"
#include "server/coordinator/share/state/share_persister.h"
#include "server/metadata/metadata_image.h"

namespace gneiss::server {

template <class Shard>
class CoordinatorRuntime;
class MetadataSource;
class PartitionTable;
class WorkQueues;
struct StreamsGroupDescription;
struct StreamsHeartbeatRequest;
struct StreamsHeartbeatResult;

// GroupCoordinator serves classic groups, consumer groups (KIP-848) and their committed offsets.
//
// A group belongs to a partition of __consumer_offsets, by the hash of its name, and is served by
// whoever leads that partition. Each such partition is a shard of its own. Those that have data are
// loaded on the storage pool; a start does not wait for them.
// Threads: any, except Start and Stop.
class GroupCoordinator {
 public:
  template <class T>
  using Answer = Responder<T>;

  // What it stands on; all of it outlives the coordinator.
  struct Parts {
    const BrokerConfig& config;
    Clock& clock;
    MetadataSource& metadata;
    PartitionTable& partitions;  // follows the metadata before the coordinator does
    WorkQueues& queues;
    boost::asio::any_io_executor timers;  // the loop that its timers run on
    SharePersister& share_persister;
    ResolveShareStarts resolve_share_starts{};
    std::function<void()> shed_load{};  // see CoordinatorRuntime
    ShardSettings::FindLogStarts find_log_starts{};
  };
  explicit GroupCoordinator(const Parts& parts);
  ~GroupCoordinator();

  // Follows the metadata from here on. Before the first change of the metadata.
  void Start();
  // Answers every parked request; later calls are refused. Before the storage pool is joined.
  void Stop();

  // The partition of the offsets topic that the group belongs to; none while there is no topic.
  std::optional<PartitionId> PartitionOf(const std::string& group) const;

  // Every call is answered with kNotCoordinator for a group that is not served here, with
  // kCoordinatorLoadInProgress while its shard is loading (but Heartbeat with kNone), and with
  // kInvalidGroupId for an empty name (offsets of the group "" are legal), or one that no record
  // can hold. So are members, transactions and copied offsets for kUpstreamGroup.

  void Join(const std::string& group, JoinRequest request, Answer<JoinResult> answer);
  void Sync(const std::string& group, const SyncRequest& request, Answer<SyncResult> answer);
  void Heartbeat(const std::string& group, const GenerationIdentity& caller,
                 Answer<ErrorCode> answer);
  void Leave(const std::string& group, const std::vector<MemberIdentity>& members,
             Answer<LeaveResult> answer);
  void ConsumerHeartbeat(const std::string& group, const ConsumerHeartbeatRequest& request,
                         Answer<ConsumerHeartbeatResult> answer);
  GroupDescription Describe(const std::string& group) const;
  ConsumerGroupDescription DescribeConsumerGroup(const std::string& group) const;
  void StreamsHeartbeat(const StreamsHeartbeatRequest& request,
                        Answer<StreamsHeartbeatResult> answer);
  StreamsGroupDescription DescribeStreamsGroup(const std::string& group) const;
  GroupList List() const;
  // How much there is to List(), and to FetchAllOffsets(group).
  std::size_t CountGroups() const;
  std::size_t CountOffsets(const std::string& group) const;
  void DeleteGroup(const std::string& group, Answer<ErrorCode> answer);

  // Goes through all groups: not for event loops.
  CoordinatorMetrics Metrics() const;
  // Where a group has come to: the first partitions by name. Nothing for a group that is not served
  // here.
  std::vector<GroupPosition> Positions(const std::string& group, std::size_t positions_max) const;
  // Runs `use` under the shard's mutex, if the group is served here.
  void WithActivity(const std::string& group, const std::function<void(GroupActivity&)>& use);
  // Whether any shard still reads its partition.
  bool IsLoading() const;

  // Whether the topics exist is the caller's business.
  void CommitOffsets(const std::string& group, CommitRequest request,
                     Answer<std::vector<ErrorCode>> answer);
  // The partition of the offsets topic has a marker of this producer now. To be called in the order
  // of its log; does not block.
  void EndTransaction(PartitionId partition, ProducerId producer, TransactionEnd end);
  FetchedOffsets FetchOffsets(const std::string& group, const std::vector<TopicPartition>& wanted,
                              const OffsetReader& reader = {}) const;
  FetchedOffsets FetchAllOffsets(const std::string& group, const OffsetReader& reader = {}) const;
  void DeleteOffsets(const std::string& group, const std::vector<TopicPartition>& partitions,
                     Answer<OffsetDeleteResult> answer);

  // Share groups (KIP-932). Their offsets are in the share coordinator.
  void ShareHeartbeat(const std::string& group, const ShareHeartbeatRequest& request,
                      Answer<ShareHeartbeatResult> answer);
  ShareGroupDescription DescribeShareGroup(const std::string& group) const;
  ShareGroupPartitions SharePartitions(const std::string& group) const;
  void AlterShareOffsets(const std::string& group, const ShareStartOffsets& offsets,
                         Answer<ShareOffsetsResult> answer);
  void DeleteShareOffsets(const std::string& group, const std::set<Uuid>& topics,
                          Answer<ShareOffsetsResult> answer);

 private:
  using Runtime = CoordinatorRuntime<GroupShard>;
  enum class GroupName { kMayBeEmpty, kNotEmpty, kJoinable };
  struct Route {
    ErrorCode error = ErrorCode::kNone;
    std::shared_ptr<GroupShard> shard;  // set if there is no error
  };

  Route RouteTo(const std::string& group, GroupName rule) const;
  void ForgetDeletedTopics(const MetadataImage& before, const MetadataImage& after);
  std::shared_ptr<GroupShard> MakeShard(GroupJournal::FindPartition find_partition);
  ConsumerGroupSettings ConsumerSettings(const std::string& group) const;

  const Parts parts_;
  const std::vector<const Assignor*> assignors_;  // the default one first
  const ShardSettings settings_;
  const std::unique_ptr<Runtime> runtime_;
};

}  // namespace gneiss::server
