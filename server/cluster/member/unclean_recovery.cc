// SPDX-License-Identifier: Apache-2.0
#include "server/cluster/member/unclean_recovery.h"

#include <algorithm>
#include <chrono>
#include <string>

#include <glog/logging.h>

#include "protocol/base/topic_entry.h"
#include "protocol/messages/alter_partition_reassignments.h"
#include "protocol/messages/elect_leaders.h"
#include "server/base/burst_log.h"
#include "server/cluster/controller/features.h"
#include "server/cluster/controller/replication/leader_election.h"
#include "server/config/effective_config.h"
#include "server/metadata/broker_address.h"
#include "server/metadata/default_replication.h"
#include "server/net/client/calls/list_offsets.h"

namespace gneiss::server {
namespace {

constexpr std::chrono::milliseconds kRecoveryInterval{500};
constexpr std::chrono::milliseconds kRecoveryCallMax{3000};
constexpr std::size_t kElectionsPerRequestMax = 1000;

constexpr const char* kManualRecovery =
    "To elect the first running replica that has its disk, run kafka-leader-election "
    "--election-type unclean; if there is none, set the topic's "
    "unclean.leader.election.enable=true. Records that the new leader lacks are no longer served";

template <class Response>
Status FirstErrorOf(const Result<Response>& response) {
  GNEISS_RETURN_IF_ERROR(response);
  Status status;
  protocol::ErrorCodesOf<Response>::ForEach(*response, [&status](std::int16_t code) {
    const protocol::ErrorCode error = protocol::ErrorCodeFromWire(code);
    if (!status || code == 0 || error == protocol::ErrorCode::kElectionNotNeeded) return;
    status = Fail(
        error == protocol::ErrorCode::kRequestTimedOut ? Errc::kTimedOut : Errc::kInvalidArgument,
        std::string(ToString(error)));
  });
  return status;
}

bool IsFirstElectable(const MetadataImage& image, const PartitionImage& partition,
                      BrokerId replica) {
  const auto first = std::ranges::find_if(
      partition.replicas, [&](BrokerId id) { return IsElectable(image, partition, id); });
  return first != partition.replicas.end() && *first == replica;
}

}  // namespace

bool ControllersElectLongestLog(const MetadataImage& image, const PartitionImage& partition) {
  const auto elects = [](const auto& entry) {
    return SupportedRange(entry.second, kUncleanRecoveryFeature).max > 0;
  };
  const auto reports = [&image](BrokerId id) { return SupportsUncleanRecovery(image, id); };
  return !image.controllers().empty() && std::ranges::all_of(image.controllers(), elects) &&
         std::ranges::all_of(partition.replicas, reports);
}

UncleanRecovery::UncleanRecovery(Parts parts)
    : parts_(std::move(parts)),
      self_(parts_.config.node_id),
      channel_(parts_.quorum, parts_.to_controllers) {}

// Directories are replaced only while the broker is down.
void UncleanRecovery::Start() {
  if (!HasReplacedReplicas(*parts_.metadata.image())) return;
  LOG(WARNING)
      << "a log directory was replaced; its replicas do not lead before they have caught up";
  worker_.Start([this] { Run(); });
}

void UncleanRecovery::Stop() {
  worker_.RequestStop();
  channel_.Stop();
  worker_.Stop();
}

bool UncleanRecovery::WithholdsDirectory(const TopicImage& topic, PartitionId id) const {
  const PartitionImage& partition = topic.partitions[static_cast<std::size_t>(id.value())];
  if (partition.replicas.size() == 1 && !parts_.catch_up.IsBlank({topic.id, id})) return false;
  if (partition.leader >= BrokerId(0) && partition.IsInSync(self_)) return false;
  if (!HasReplacedDirectory(*parts_.metadata.image(), partition, self_)) return false;
  const MutexLock lock(mutex_);
  const auto found = longest_here_.find({topic.id, id});
  return found == longest_here_.end() || found->second != partition.leader_epoch;
}

void UncleanRecovery::Run() {
  for (auto image = parts_.metadata.image(); HasReplacedReplicas(*image);
       image = parts_.metadata.image()) {
    if (IsUnfenced(*image, self_)) Recover(*image);
    if (!worker_.Sleep(kRecoveryInterval)) return;
  }
  LOG(INFO) << "all replicas of the replaced log directory are back in service";
}

bool UncleanRecovery::HasReplacedReplicas(const MetadataImage& image) const {
  for (const auto& [name, topic] : image.topics()) {
    for (const PartitionImage& partition : topic->partitions) {
      if (HasReplacedDirectory(image, partition, self_)) return true;
    }
  }
  return false;
}

UncleanRecovery::Offlines UncleanRecovery::FindOffline(const MetadataImage& image) const {
  Offlines offlines;
  for (const auto& [name, topic] : image.topics()) {
    for (std::size_t i = 0; i < topic->partitions.size(); ++i) {
      const PartitionImage& state = topic->partitions[i];
      if (state.leader >= BrokerId(0) || !HasReplacedDirectory(image, state, self_)) continue;
      if (ControllersElectLongestLog(image, state)) continue;
      if (state.replicas.size() == 1 &&
          !WithholdsDirectory(*topic, PartitionId(static_cast<std::int32_t>(i))))
        continue;
      const bool allows_unclean = AllowsUncleanElection(parts_.config, image, name);
      if (!allows_unclean && !AwaitedInVain(image, state)) continue;
      const ConfigMap& configs = image.Configs(ConfigResourceType::kTopic, name);
      const auto replicas = static_cast<std::int32_t>(state.replicas.size());
      const std::int32_t min_isr =
          MinIsrOf(ResolveTopicConfig(parts_.config, image, configs), state);
      offlines.push_back(
          {.tp = {name, PartitionId(static_cast<std::int32_t>(i))},
           .topic_id = topic->id,
           .state = &state,
           .allows_unclean = allows_unclean,
           .dispensable = allows_unclean ? replicas : std::min(min_isr, replicas) - 1});
    }
  }
  return offlines;
}

void UncleanRecovery::Recover(const MetadataImage& image) {
  Offlines offlines = FindOffline(image);
  for (const auto& [id, broker] : image.brokers()) {
    const Status added = broker.fenced ? Status() : AddLogEnds(image, id, offlines);
    VLOG_IF(1, !added) << "cannot get log end offsets broker=" << id
                       << " error=" << added.error().detail;
  }
  Offlines elections;
  for (Offline& offline : offlines) {
    const PartitionImage& state = *offline.state;
    const auto missing = std::ranges::find_if(state.replicas, [&](BrokerId id) {
      const bool is_needed = !offline.allows_unclean || IsUnfenced(image, id);
      return is_needed && std::ranges::count(offline.logs, id, &ReplicaLogEnd::replica) == 0;
    });
    if (missing != state.replicas.end()) {
      LOG_EVERY_T(WARNING, 30)
          << "partition is offline: its last leader has lost its log directory, and a replica that "
             "may have the longest log does not respond partition="
          << offline.tp << " broker=" << *missing << " offline=" << offlines.size()
          << ". Start that broker, with all its disks. " << kManualRecovery;
      continue;
    }
    std::ranges::sort(offline.logs, {}, [&state](const ReplicaLogEnd& log) {
      return std::ranges::find(state.replicas, log.replica);
    });
    offline.longest = LongestLog(image, state, offline.logs);
    const auto is_replaced = [&](BrokerId id) { return HasReplacedDirectory(image, state, id); };
    if (std::ranges::count_if(state.replicas, is_replaced) > offline.dispensable) {
      LOG_EVERY_T(WARNING, 30) << "partition is offline: the replicas that had all committed "
                                  "records lack their disks partition="
                               << offline.tp << " longest_log=" << offline.longest
                               << " offline=" << offlines.size()
                               << ". Start these brokers with all their disks. " << kManualRecovery;
      continue;
    }
    if (offline.longest == self_) {
      const MutexLock lock(mutex_);
      LeaderEpoch& found_in = longest_here_[{offline.topic_id, offline.tp.partition}];
      if (std::exchange(found_in, state.leader_epoch) != state.leader_epoch) ++changes_;
    } else if (AwaitedInVain(image, state) == self_ && IsElectable(image, state, offline.longest) &&
               elections.size() < kElectionsPerRequestMax) {
      elections.push_back(offline);
    }
  }
  if (const Status elected = Elect(elections); !elected) {
    LOG_EVERY_T(ERROR, 30) << "cannot elect the replica with the longest log, which needs Alter on "
                              "the cluster partition="
                           << elections.front().tp << " replica=" << elections.front().longest
                           << " error=" << elected.error().detail << ". " << kManualRecovery;
  }
}

// Followers serve ListOffsets for the debugging replica id. The leader epoch in the request makes
// sure that they have stopped fetching.
Status UncleanRecovery::AddLogEnds(const MetadataImage& image, BrokerId broker,
                                   Offlines& offlines) const {
  client::ListOffsets call{.replica_id = client::kDebuggingReplica};
  std::vector<Offline*> asked;
  for (Offline& offline : offlines) {
    if (!offline.state->HasReplica(broker)) continue;
    call.partitions.push_back({offline.tp, client::kLatest, offline.state->leader_epoch});
    asked.push_back(&offline);
  }
  if (asked.empty()) return {};
  GNEISS_ASSIGN_OR_RETURN(const HostPort address,
                          FindBrokerAddress(image, broker, parts_.config.inter_broker_listener));
  PeerOptions options = parts_.to_brokers;
  options.timeout = kRecoveryCallMax;
  options.node_id = broker;
  GNEISS_ASSIGN_OR_RETURN(const auto connection, PeerConnection::Open(address, options));
  GNEISS_ASSIGN_OR_RETURN(const auto listed, connection->Call(call));
  for (std::size_t i = 0; i < asked.size(); ++i) {
    const auto& partition = listed[i];
    Offline& offline = *asked[i];
    // With several log directories, a lost replica has no log until it can be fetched again.
    if (partition.error_code == ToWire(protocol::ErrorCode::kNotLeaderOrFollower) &&
        HasReplacedDirectory(image, *offline.state, broker)) {
      offline.logs.push_back({broker, Offset(0), std::nullopt});
    }
    if (partition.error_code != 0 || partition.offset < 0) continue;
    // A Java broker reports the current epoch, in which nobody has led.
    const LeaderEpoch epoch(partition.leader_epoch);
    const bool is_of_a_record = epoch >= LeaderEpoch(0) && epoch < offline.state->leader_epoch;
    offline.logs.push_back(
        {broker, Offset(partition.offset), is_of_a_record ? std::optional(epoch) : std::nullopt});
  }
  return {};
}

// An unclean election takes the first electable replica, so the longest log is put there for it.
Status UncleanRecovery::Elect(const Offlines& offlines) {
  const MetadataImagePtr image = parts_.metadata.image();  // asking the brokers may have taken long
  Offlines in_place, to_reorder;
  for (const Offline& offline : offlines) {
    const PartitionImage& state = *offline.state;
    const auto topic = image->FindTopic(offline.topic_id);
    const auto index = static_cast<std::size_t>(offline.tp.partition.value());
    if (topic == nullptr || topic->partitions[index] != state ||
        !IsElectable(*image, state, offline.longest)) {
      continue;
    }
    if (IsFirstElectable(*image, state, offline.longest)) {
      in_place.push_back(offline);
    } else if (state.adding_replicas.empty() && state.removing_replicas.empty()) {
      to_reorder.push_back(offline);
    } else {
      LOG_EVERY_T(WARNING, 30)
          << "partition is offline: a reassignment prevents electing the longest log partition="
          << offline.tp << " replica=" << offline.longest
          << ". Reassign it with that replica first";
    }
  }
  GNEISS_RETURN_IF_ERROR(ElectFirstReplicas(in_place));
  if (to_reorder.empty()) return {};
  Status elected = Reorder(to_reorder, Order::kLongestFirst);
  if (elected) elected = ElectFirstReplicas(to_reorder);
  // An election that has timed out may still happen, and must find the same order.
  if (!elected && elected.error().code != Errc::kInvalidArgument) return elected;
  GNEISS_RETURN_IF_ERROR(Reorder(to_reorder, Order::kOriginal));
  return elected;
}

Status UncleanRecovery::ElectFirstReplicas(const Offlines& offlines) {
  if (offlines.empty()) return {};
  constexpr std::int8_t kUncleanElection = 1;
  protocol::ElectLeadersRequest request;
  request.election_type = kUncleanElection;
  auto& topics = request.topic_partitions.emplace();
  for (const Offline& offline : offlines) {
    EntryFor(topics, offline.tp.topic, &protocol::ElectLeadersRequest::TopicPartitions::topic)
        .partitions.push_back(offline.tp.partition.value());
  }
  GNEISS_RETURN_IF_ERROR(FirstErrorOf(channel_.Call<protocol::ElectLeadersResponse>(
      request, kRecoveryCallMax, ControllerChannel::Repeat::kNo)));
  for (const Offline& offline : offlines) {
    LOG_BURST(WARNING, "elected the longest log, since the last leader has lost its log directory")
        << " partition=" << offline.tp << " leader=" << offline.longest;
  }
  return {};
}

Status UncleanRecovery::Reorder(const Offlines& offlines, Order order) {
  protocol::AlterPartitionReassignmentsRequest request;
  for (const Offline& offline : offlines) {
    auto& partition = EntryFor(request.topics, offline.tp.topic).partitions.emplace_back();
    partition.partition_index = offline.tp.partition.value();
    std::vector<std::int32_t>& replicas = partition.replicas.emplace();
    for (const BrokerId id : offline.state->replicas) {
      const bool is_first = order == Order::kLongestFirst && id == offline.longest;
      replicas.insert(is_first ? replicas.begin() : replicas.end(), id.value());
    }
  }
  return FirstErrorOf(
      channel_.Call<protocol::AlterPartitionReassignmentsResponse>(request, kRecoveryCallMax));
}

}  // namespace gneiss::server
