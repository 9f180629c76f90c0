// SPDX-License-Identifier: Apache-2.0
// kafka-metadata-quorum

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <iostream>
#include <string>
#include <vector>

#include "protocol/messages/describe_quorum.h"
#include "protocol/messages/remove_raft_voter.h"
#include "protocol/messages/unregister_controller.h"
#include "server/tools/client_settings.h"
#include "server/tools/cluster_calls.h"
#include "server/tools/new_voter.h"
#include "server/tools/subcommands.h"
#include "server/tools/table.h"
#include "server/tools/text.h"
#include "server/tools/tools.h"

namespace gneiss::tools {
namespace {

using protocol::DescribeQuorumResponse;
using QuorumState = DescribeQuorumResponse::PartitionData;
using QuorumReplica = DescribeQuorumResponse::ReplicaState;

constexpr std::string_view kAboutMetadataQuorum =
    "This tool describes kraft metadata quorum status.";

constexpr OptionSpec kDescribeQuorumOptions[] = {
    kBootstrapServer,
    kBootstrapController,
    kCommandConfig,
    {"human-readable", Takes::kNothing, "", "With --replication: how long ago, instead of times."},
    {"replication", Takes::kNothing, "", "The replication status of each node."},
    {"status", Takes::kNothing, "", "The leader, voters and observers."},
};
constexpr OptionSpec kAddControllerOptions[] = {
    kBootstrapServer,
    kBootstrapController,
    {"command-config", Takes::kValue, "file",
     "The new controller's properties file, with any settings of the client. Required."},
    {"dry-run", Takes::kNothing, "", "Say what would be done, and do nothing."},
};
constexpr OptionSpec kRemoveControllerOptions[] = {
    kBootstrapServer,
    kBootstrapController,
    kCommandConfig,
    {"controller-directory-id", Takes::kValue, "id", "The id of its metadata directory. Required."},
    {"controller-id", Takes::kValue, "id", "The id of the controller. Required."},
    {"dry-run", Takes::kNothing, "", "Say what would be done, and do nothing."},
    {"unregister", Takes::kNothing, "", "Also unregister the controller."},
};

constexpr Subcommand kQuorumSubcommands[] = {
    {"describe", "Describe the quorum of the controllers.", kDescribeQuorumOptions, kConnection,
     ""},
    {"add-controller", "Add a running controller to the quorum, from its machine.",
     kAddControllerOptions, kConnection, ""},
    {"remove-controller", "Take a controller out of the quorum.", kRemoveControllerOptions,
     "bootstrap-server|bootstrap-controller controller-id controller-directory-id",
     "i=controller-id d=controller-directory-id"},
};

const QuorumReplica& LeaderOf(const QuorumState& quorum) {
  const auto leader =
      std::ranges::find(quorum.current_voters, quorum.leader_id, &QuorumReplica::replica_id);
  if (leader == quorum.current_voters.end()) {
    throw Failure("java.util.NoSuchElementException", "No value present");
  }
  return *leader;
}

template <class Listener>
std::string ListenerText(const Listener& listener) {
  const bool v6 = listener.host.contains(':');
  return listener.name + "://" + (v6 ? "[" + listener.host + "]" : listener.host) + ":" +
         std::to_string(listener.port);
}

std::string NodesText(const DescribeQuorumResponse& response,
                      const std::vector<QuorumReplica>& replicas) {
  const auto text_of = [&response](const QuorumReplica& replica) {
    std::string text = "{\"id\": " + std::to_string(replica.replica_id);
    if (!replica.replica_directory_id.IsZero()) {
      text += ", \"directoryId\": \"" + replica.replica_directory_id.ToString() + "\"";
    }
    const auto node = std::ranges::find(response.nodes, replica.replica_id,
                                        &DescribeQuorumResponse::Node::node_id);
    if (node != response.nodes.end() && !node->listeners.empty()) {
      text += ", \"endpoints\": [\"" +
              Join(node->listeners, "\", \"", ListenerText<DescribeQuorumResponse::Listener>) +
              "\"]";
    }
    return text + "}";
  };
  return "[" + Join(replicas, ", ", text_of) + "]";
}

// Behind the leader, of the voter that has come least far. -1: nobody knows.
std::int64_t LagMs(const QuorumReplica& leader, const QuorumReplica& last) {
  if (&leader == &last) return 0;
  if (leader.last_caught_up_timestamp < 0 || last.last_caught_up_timestamp < 0) return -1;
  return leader.last_caught_up_timestamp - last.last_caught_up_timestamp;
}

void PrintQuorumStatus(Cluster& cluster, Endpoints endpoints) {
  const std::string cluster_id = DescribeCluster(cluster, endpoints, false).cluster_id;
  const DescribeQuorumResponse response = DescribeQuorum(cluster);
  const QuorumState& quorum = response.topics.front().partitions.front();
  const QuorumReplica& leader = LeaderOf(quorum);
  const QuorumReplica& last =
      *std::ranges::min_element(quorum.current_voters, {}, &QuorumReplica::log_end_offset);
  std::cout << "ClusterId:              " << cluster_id
            << "\nLeaderId:               " << quorum.leader_id
            << "\nLeaderEpoch:            " << quorum.leader_epoch
            << "\nHighWatermark:          " << quorum.high_watermark
            << "\nMaxFollowerLag:         " << leader.log_end_offset - last.log_end_offset
            << "\nMaxFollowerLagTimeMs:   " << LagMs(leader, last)
            << "\nCurrentVoters:          " << NodesText(response, quorum.current_voters)
            << "\nCurrentObservers:       " << NodesText(response, quorum.observers) << "\n";
}

void PrintQuorumReplication(Cluster& cluster, bool for_people) {
  const DescribeQuorumResponse response = DescribeQuorum(cluster);
  const QuorumState& quorum = response.topics.front().partitions.front();
  const QuorumReplica& leader = LeaderOf(quorum);
  const std::int64_t now = std::chrono::duration_cast<std::chrono::milliseconds>(
                               std::chrono::system_clock::now().time_since_epoch())
                               .count();
  const auto time_text = [&](std::int64_t time) {
    if (time < 0) return std::string("-1");
    return for_people ? std::to_string(now - time) + " ms ago" : std::to_string(time);
  };
  std::vector<Row> rows;
  const auto add = [&](const QuorumReplica& replica, const char* status) {
    rows.push_back({std::to_string(replica.replica_id), replica.replica_directory_id.ToString(),
                    std::to_string(replica.log_end_offset),
                    std::to_string(leader.log_end_offset - replica.log_end_offset),
                    time_text(replica.last_fetch_timestamp),
                    time_text(replica.last_caught_up_timestamp), status});
  };
  add(leader, "Leader");
  for (const QuorumReplica& voter : quorum.current_voters) {
    if (&voter != &leader) add(voter, "Follower");
  }
  for (const QuorumReplica& observer : quorum.observers) add(observer, "Observer");
  PrintTable({"NodeId", "DirectoryId", "LogEndOffset", "Lag", "LastFetchTimestamp",
              "LastCaughtUpTimestamp", "Status"},
             rows);
}

void DescribeQuorumAsAsked(const Options& options) {
  const bool status = options.Has("status");
  const bool replication = options.Has("replication");
  if (status && replication) {
    GiveUp("Only one of --status or --replication should be specified with describe sub-command");
  }
  if (!status && !replication) {
    GiveUp("One of --status or --replication must be specified with describe sub-command");
  }
  if (status && options.Has("human-readable")) {
    GiveUp("The option --human-readable is only supported along with --replication");
  }
  Cluster cluster = ClusterOf(options, options.Get("command-config"));
  if (status) {
    PrintQuorumStatus(cluster, EndpointsOf(options));
  } else {
    PrintQuorumReplication(cluster, options.Has("human-readable"));
  }
}

void AddController(const Options& options) {
  const std::optional<std::string> file = options.Find("command-config");
  if (!file) {
    GiveUp(
        "You must supply the configuration file of the controller you are adding when using "
        "add-controller.");
  }
  protocol::AddRaftVoterRequest request = ReadNewVoter(ResolveClientSettings(ReadSettings(file)));
  const bool dry_run = options.Has("dry-run");
  if (!dry_run) {
    Cluster cluster = ClusterOf(options, *file);
    // The controller's reason for a timeout has to arrive before the connection's own.
    request.timeout_ms = cluster.timeout_ms() / 10 * 9;
    cluster.CallController<protocol::AddRaftVoterResponse>(request);
  }
  std::cout << (dry_run ? "DRY RUN of adding" : "Added") << " controller " << request.voter_id
            << " with directory id " << request.voter_directory_id << " and endpoints: "
            << Join(request.listeners, ", ", ListenerText<protocol::AddRaftVoterRequest::Listener>)
            << "\n";
}

std::string HowToUnregister(std::int32_t id, const Failure& failure) {
  return std::to_string(id) + ": " + failure.message() +
         ". To unregister the controller from the cluster, run `kafka-cluster.sh "
         "unregister-controller --id " +
         std::to_string(id) + "`.";
}

void RemoveVoter(Cluster& cluster, std::int32_t id, const Uuid& directory, bool unregister) {
  protocol::RemoveRaftVoterRequest request;
  request.cluster_id.reset();
  request.voter_id = id;
  request.voter_directory_id = directory;
  try {
    cluster.CallController<protocol::RemoveRaftVoterResponse>(request);
  } catch (const Failure& failure) {
    const bool unsupported = failure.ShortClass() == "UnsupportedVersionException";
    if (unregister && (unsupported || failure.ShortClass() == "VoterNotFoundException")) {
      GiveUp("Failed to remove KRaft voter " + HowToUnregister(id, failure));
    }
    if (!unsupported) throw;
    throw Failure::Of(ToWire(protocol::ErrorCode::kUnsupportedVersion), failure.message());
  }
}

void UnregisterVoter(Cluster& cluster, std::int32_t id) {
  protocol::UnregisterControllerRequest request;
  request.controller_id = id;
  try {
    cluster.CallController<protocol::UnregisterControllerResponse>(request);
  } catch (const Failure& failure) {
    GiveUp("Failed to unregister controller " + HowToUnregister(id, failure));
  }
}

void RemoveController(const Options& options) {
  const std::int32_t id = options.FindInt("controller-id").value_or(-1);
  if (id < 0) GiveUp("Invalid negative --controller-id: " + std::to_string(id));
  const Result<Uuid> directory = Uuid::Parse(options.Get("controller-directory-id"));
  if (!directory) {
    GiveUp("Failed to parse --controller-directory-id: " + directory.error().detail);
  }
  const bool dry_run = options.Has("dry-run");
  const bool unregister = options.Has("unregister");
  Cluster cluster = ClusterOf(options, options.Get("command-config"));
  if (!dry_run) RemoveVoter(cluster, id, *directory, unregister);
  std::cout << (dry_run ? "DRY RUN of removing " : "Removed ") << "KRaft controller " << id
            << " with directory id " << *directory << "\n";
  if (!unregister) return;
  if (!dry_run) UnregisterVoter(cluster, id);
  std::cout << (dry_run ? "DRY RUN of unregistering " : "Unregistered ") << "KRaft controller "
            << id << "\n";
}

}  // namespace

int RunMetadataQuorum(const Arguments& arguments) {
  const SubcommandLine line("kafka-metadata-quorum", kAboutMetadataQuorum, kQuorumSubcommands,
                            WithCommandFirst(arguments));
  if (line.command() == "describe") {
    DescribeQuorumAsAsked(line.options());
  } else if (line.command() == "add-controller") {
    AddController(line.options());
  } else {
    RemoveController(line.options());
  }
  return 0;
}

}  // namespace gneiss::tools
