// SPDX-License-Identifier: Apache-2.0
#include "server/tools/cordon.h"

#include <iostream>

#include "protocol/messages/create_topics.h"
#include "server/tools/config_calls.h"

namespace gneiss::tools {
namespace {

using protocol::ErrorCode;

constexpr const char* kCordonedDirs = "cordoned.log.dirs";

// The controller learns of a cordon by the broker's next heartbeat. Only a trial placement shows
// that it has.
void AwaitPlacement(Cluster& cluster, std::int32_t broker, ErrorCode wanted) {
  protocol::CreateTopicsRequest request;
  request.timeout_ms = cluster.timeout_ms();
  request.validate_only = true;
  auto& topic = request.topics.emplace_back();
  topic.name = "gneiss-cordon-check";
  topic.num_partitions = -1;
  topic.replication_factor = -1;
  topic.assignments.push_back({0, {broker}});
  cluster.Retry({cluster.call_time()}, [&] {
    const auto response = cluster.Call<protocol::CreateTopicsResponse>(request);
    const ErrorCode code = client::FirstError(response.topics);
    if (code == wanted) return;
    if (IsRetriable(code) ||
        client::IsOneOf(code, {ErrorCode::kNone, ErrorCode::kInvalidReplicaAssignment})) {
      throw Failure::NoResponse("The change has no effect on broker " + std::to_string(broker) +
                                ". Is cordoned.log.dirs in its file?");
    }
    std::cout << "Cannot check that the controller knows of the change yet: " << ToString(code)
              << "\n";
  });
}

}  // namespace

void CordonBroker(Cluster& cluster, std::int32_t broker) {
  const std::string id = std::to_string(broker);
  const auto configs = DescribeConfig(cluster, ConfigKind::kBroker, id, Synonyms::kWithout);
  const auto present = std::ranges::find(configs, kCordonedDirs, &ConfigEntry::name);
  try {
    if (present == configs.end()) Check(ToWire(ErrorCode::kInvalidConfig), "It is too old.");
    AlterConfig(cluster, ConfigKind::kBroker, id, {ConfigToSet(kCordonedDirs, "*")});
  } catch (const Failure& failure) {
    if (failure.code() != ErrorCode::kInvalidConfig) throw;
    std::cout << "Broker " << id << " cannot be cordoned, so drain it again once it is stopped. "
              << failure.message() << "\n";
    return;
  }
  AwaitPlacement(cluster, broker, ErrorCode::kInvalidReplicaAssignment);
  std::cout << "Broker " << id << " is cordoned. To undo that: gneiss cluster uncordon " << id
            << "\n";
  const std::string before = present->value.value_or("");
  if (!before.empty() && before != "*") std::cout << "It had cordoned.log.dirs=" << before << "\n";
}

void UncordonBroker(Cluster& cluster, std::int32_t broker) {
  AlterConfig(cluster, ConfigKind::kBroker, std::to_string(broker),
              {ConfigToDelete(kCordonedDirs)});
  AwaitPlacement(cluster, broker, ErrorCode::kNone);
  std::cout << "Broker " << broker << " takes new replicas.\n";
}

}  // namespace gneiss::tools
