// SPDX-License-Identifier: Apache-2.0
#include "server/proxy_server/relayed_apis.h"

#include <algorithm>
#include <array>
#include <cstddef>
#include <optional>
#include <vector>

#include "protocol/messages/scan_plans.h"

namespace gneiss::server::proxy {
namespace {

Rewrite RewriteOf(ApiKey key) {
  using enum ApiKey;
  switch (key) {
    case kApiVersions:
      return Rewrite::kVersions;
    case kMetadata:
    case kFindCoordinator:
    case kDescribeCluster:
    case kDescribeQuorum:
      return Rewrite::kAddresses;
    case kProduce:
    case kFetch:
    case kShareFetch:
    case kShareAcknowledge:
      return Rewrite::kEndpoints;
    case kDescribeConfigs:
      return Rewrite::kConfigs;
    default:
      return Rewrite::kNothing;
  }
}

// Not StreamsGroupHeartbeat, which creates topics, nor DescribeDelegationToken, which returns
// credentials.
bool IsRead(ApiKey key) {
  using enum ApiKey;
  constexpr std::array kReads{kApiVersions,
                              kSaslHandshake,
                              kSaslAuthenticate,
                              kMetadata,
                              kFetch,
                              kListOffsets,
                              kOffsetForLeaderEpoch,
                              kFindCoordinator,
                              kJoinGroup,
                              kSyncGroup,
                              kHeartbeat,
                              kLeaveGroup,
                              kConsumerGroupHeartbeat,
                              kOffsetCommit,
                              kOffsetFetch,
                              kShareGroupHeartbeat,
                              kShareFetch,
                              kShareAcknowledge,
                              kGetTelemetrySubscriptions,
                              kPushTelemetry,
                              kListGroups,
                              kDescribeGroups,
                              kConsumerGroupDescribe,
                              kShareGroupDescribe,
                              kStreamsGroupDescribe,
                              kDescribeShareGroupOffsets,
                              kDescribeAcls,
                              kDescribeClientQuotas,
                              kDescribeCluster,
                              kDescribeConfigs,
                              kDescribeLogDirs,
                              kDescribeProducers,
                              kDescribeQuorum,
                              kDescribeTopicPartitions,
                              kDescribeTransactions,
                              kDescribeUserScramCredentials,
                              kListConfigResources,
                              kListPartitionReassignments,
                              kListTransactions};
  return std::ranges::count(kReads, key) > 0;
}

struct ApiTables {
  ApiTables() {
    const auto all = protocol::BrokerApiPlans();
    counted.reserve(all.size());
    by_key.resize(static_cast<std::size_t>(all.back().key) + 1);
    for (const wire::ApiPlans& plans : all) {
      const auto key = static_cast<ApiKey>(plans.key);
      counted.push_back({.key = key, .name = plans.name});
      by_key[static_cast<std::size_t>(key)].emplace(key, plans, counted.back(), RewriteOf(key),
                                                    IsRead(key));
    }
  }

  std::vector<ServedApi> counted;
  std::vector<std::optional<RelayedApi>> by_key;
};

const ApiTables& Tables() {
  static const ApiTables tables;
  return tables;
}

}  // namespace

const RelayedApi* FindRelayedApi(std::int16_t key) {
  const auto& by_key = Tables().by_key;
  const auto index = static_cast<std::size_t>(key);
  return index < by_key.size() && by_key[index] ? &*by_key[index] : nullptr;
}

std::span<const ServedApi> CountedApis() { return Tables().counted; }

}  // namespace gneiss::server::proxy
