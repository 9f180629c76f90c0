// SPDX-License-Identifier: Apache-2.0
#include "server/handlers/common/change_log.h"

#include <format>
#include <map>
#include <ranges>
#include <set>
#include <utility>

#include "protocol/base/text.h"
#include "server/config/config_change.h"
#include "server/handlers/common/audit_log.h"

namespace gneiss::server {
namespace {

using AuditedPartition = std::pair<std::string_view, std::int32_t>;

std::string PartitionField(const AuditedPartition& key) {
  return std::format("partition={}-{}", FieldText(key.first), key.second);
}

void LogOutcome(const RequestContext& ctx, std::int16_t error_code, std::string_view event,
                const std::string& fields) {
  using enum protocol::ErrorCode;
  if (error_code == 0) return LogChange(ctx, event, fields);
  if (error_code == ToWire(kRequestTimedOut) || error_code == ToWire(kCoordinatorNotAvailable))
    LogChange(ctx, event, fields + " outcome=unknown");
}

std::string_view AuditedKindOf(std::int8_t resource_type) {
  switch (static_cast<ConfigResourceType>(resource_type)) {
    case ConfigResourceType::kTopic:
      return "topic";
    case ConfigResourceType::kGroup:
      return "group";
    case ConfigResourceType::kClientMetrics:
      return "client_metrics";
    case ConfigResourceType::kBrokerLogger:
      return "logger";
    case ConfigResourceType::kBroker:
      break;  // its values may be secret; see LogBrokerChanges
  }
  return {};
}

template <class Config>
std::string ConfigChangeText(const Config& config) {
  const std::string name = FieldText(config.name), value = FieldText(config.value.value_or(""));
  if constexpr (requires { config.config_operation; }) {
    const auto op = static_cast<ConfigOp>(config.config_operation);
    if (op == ConfigOp::kDelete) return name + "=(removed)";
    if (op == ConfigOp::kAppend) return name + "+=" + value;
    if (op == ConfigOp::kSubtract) return name + "-=" + value;
  }
  return name + "=" + value;
}

template <class Request, class Response>
void LogConfigChanges(const RequestContext& ctx, const Request& request, const Response& response,
                      std::string_view verb) {
  if (request.validate_only) return;
  std::map<std::pair<std::int8_t, std::string_view>, std::string> changes;
  for (const auto& one : request.resources) {
    changes[{one.resource_type, one.resource_name}] =
        Join(one.configs, " ", [](const auto& config) { return ConfigChangeText(config); });
  }
  for (const auto& one : response.responses) {
    const std::string_view kind = AuditedKindOf(one.resource_type);
    if (kind.empty()) continue;
    LogOutcome(ctx, one.error_code, std::format("{} configs {}", kind, verb),
               std::format("{}={} {}", kind, FieldText(one.resource_name),
                           changes[{one.resource_type, one.resource_name}]));
  }
}

}  // namespace

void LogChanges(const RequestContext& ctx, const protocol::DeleteTopicsRequest& /*request*/,
                const protocol::DeleteTopicsResponse& response) {
  for (const auto& one : response.responses) {
    LogOutcome(ctx, one.error_code, "topic deletion",
               "topic=" + FieldText(one.name.value_or("")) +
                   (one.topic_id.IsZero() ? "" : " id=" + one.topic_id.ToString()));
  }
}

void LogChanges(const RequestContext& ctx, const protocol::DeleteRecordsRequest& request,
                const protocol::DeleteRecordsResponse& response) {
  std::map<AuditedPartition, std::int64_t> asked;
  for (const auto& topic : request.topics) {
    for (const auto& one : topic.partitions) asked[{topic.name, one.partition_index}] = one.offset;
  }
  for (const auto& topic : response.topics) {
    for (const auto& one : topic.partitions) {
      const AuditedPartition key{topic.name, one.partition_index};
      const std::int64_t offset = one.error_code == 0 ? one.low_watermark : asked[key];
      LogOutcome(ctx, one.error_code, "records deleted",
                 std::format("{} before_offset={}", PartitionField(key), offset));
    }
  }
}

void LogChanges(const RequestContext& ctx, const protocol::CreatePartitionsRequest& request,
                const protocol::CreatePartitionsResponse& response) {
  if (request.validate_only) return;
  std::map<std::string_view, std::int32_t> counts;
  for (const auto& topic : request.topics) counts[topic.name] = topic.count;
  for (const auto& one : response.results) {
    LogOutcome(ctx, one.error_code, "partitions added",
               std::format("topic={} total={}", FieldText(one.name), counts[one.name]));
  }
}

void LogChanges(const RequestContext& ctx, const protocol::DeleteGroupsRequest& /*request*/,
                const protocol::DeleteGroupsResponse& response) {
  for (const auto& one : response.results)
    LogOutcome(ctx, one.error_code, "group deletion", "group=" + FieldText(one.group_id));
}

void LogChanges(const RequestContext& ctx, const protocol::OffsetDeleteRequest& request,
                const protocol::OffsetDeleteResponse& response) {
  const std::string group = "group=" + FieldText(request.group_id);
  if (response.error_code != 0) LogOutcome(ctx, response.error_code, "offsets deleted", group);
  for (const auto& topic : response.topics) {
    for (const auto& one : topic.partitions) {
      LogOutcome(ctx, one.error_code, "offsets deleted",
                 group + " " + PartitionField({topic.name, one.partition_index}));
    }
  }
}

void LogChanges(const RequestContext& ctx, const protocol::AlterShareGroupOffsetsRequest& request,
                const protocol::AlterShareGroupOffsetsResponse& response) {
  const std::string group = "group=" + FieldText(request.group_id);
  if (response.error_code != 0) LogOutcome(ctx, response.error_code, "offsets reset", group);
  for (const auto& [asked, topic] : std::views::zip(request.topics, response.responses)) {
    for (const auto& [wish, one] : std::views::zip(asked.partitions, topic.partitions)) {
      LogOutcome(ctx, one.error_code, "offsets reset",
                 std::format("{} offsets={}-{}:{}", group, FieldText(topic.topic_name),
                             one.partition_index, wish.start_offset));
    }
  }
}

void LogChanges(const RequestContext& ctx, const protocol::DeleteShareGroupOffsetsRequest& request,
                const protocol::DeleteShareGroupOffsetsResponse& response) {
  const std::string group = "group=" + FieldText(request.group_id);
  if (response.error_code != 0) LogOutcome(ctx, response.error_code, "offsets deleted", group);
  for (const auto& one : response.responses) {
    LogOutcome(ctx, one.error_code, "offsets deleted",
               group + " topic=" + FieldText(one.topic_name));
  }
}

void LogChanges(const RequestContext& ctx, const protocol::AlterClientQuotasRequest& request,
                const protocol::AlterClientQuotasResponse& response) {
  if (request.validate_only) return;
  const auto name_of = [](const auto& entry) {
    std::set<std::string> parts;
    for (const auto& one : entry.entity)
      parts.insert(FieldText(one.entity_type) + ":" +
                   FieldText(one.entity_name.value_or("default")));
    return Join(parts, ",");
  };
  std::map<std::string, std::string> changes;
  for (const auto& entry : request.entries) {
    changes[name_of(entry)] = Join(entry.ops, ",", [](const auto& op) {
      return FieldText(op.key) + "=" + (op.remove ? "(removed)" : std::format("{}", op.value));
    });
  }
  for (const auto& one : response.entries) {
    LogOutcome(ctx, one.error_code, "quotas altered",
               "entity=" + name_of(one) + " quotas=" + changes[name_of(one)]);
  }
}

void LogChanges(const RequestContext& ctx,
                const protocol::AlterPartitionReassignmentsRequest& request,
                const protocol::AlterPartitionReassignmentsResponse& response) {
  std::map<AuditedPartition, std::int16_t> codes;
  for (const auto& topic : response.responses) {
    for (const auto& one : topic.partitions)
      codes[{topic.name, one.partition_index}] = one.error_code;
  }
  for (const auto& topic : request.topics) {
    for (const auto& one : topic.partitions) {
      const AuditedPartition key{topic.name, one.partition_index};
      const auto id_text = [](std::int32_t id) { return std::to_string(id); };
      LogOutcome(ctx, codes.try_emplace(key, response.error_code).first->second,
                 one.replicas ? "reassignment requested" : "reassignment cancelled",
                 PartitionField(key) +
                     (one.replicas ? " replicas=" + Join(*one.replicas, ",", id_text) : ""));
    }
  }
}

void LogChanges(const RequestContext& ctx, const protocol::AlterReplicaLogDirsRequest& request,
                const protocol::AlterReplicaLogDirsResponse& response) {
  std::map<AuditedPartition, std::string_view> paths;
  for (const auto& dir : request.dirs) {
    for (const auto& topic : dir.topics) {
      for (const std::int32_t index : topic.partitions) paths[{topic.name, index}] = dir.path;
    }
  }
  for (const auto& topic : response.results) {
    for (const auto& one : topic.partitions) {
      const AuditedPartition key{topic.topic_name, one.partition_index};
      LogOutcome(ctx, one.error_code, "replica move requested",
                 PartitionField(key) + " log_dir=" + FieldText(paths[key]));
    }
  }
}

void LogChanges(const RequestContext& ctx, const protocol::ElectLeadersRequest& request,
                const protocol::ElectLeadersResponse& response) {
  for (const auto& topic : response.replica_election_results) {
    for (const auto& one : topic.partition_result) {
      LogOutcome(ctx, one.error_code, "leader election",
                 PartitionField({topic.topic, one.partition_id}) +
                     (request.election_type == 0 ? " type=preferred" : " type=unclean"));
    }
  }
}

void LogChanges(const RequestContext& ctx, const protocol::UpdateFeaturesRequest& request,
                const protocol::UpdateFeaturesResponse& response) {
  if (request.validate_only) return;
  std::map<std::string_view, std::int16_t> codes;
  for (const auto& one : response.results) codes[one.feature] = one.error_code;
  for (const auto& one : request.feature_updates) {
    LogOutcome(ctx, codes.try_emplace(one.feature, response.error_code).first->second,
               "feature updated",
               std::format("feature={} level={}", FieldText(one.feature), one.max_version_level));
  }
}

void LogChanges(const RequestContext& ctx, const protocol::UnregisterBrokerRequest& request,
                const protocol::UnregisterBrokerResponse& response) {
  LogOutcome(ctx, response.error_code, "broker unregistration",
             std::format("id={}", request.broker_id));
}

void LogChanges(const RequestContext& ctx, const protocol::UnregisterControllerRequest& request,
                const protocol::UnregisterControllerResponse& response) {
  LogOutcome(ctx, response.error_code, "controller unregistration",
             std::format("id={}", request.controller_id));
}

void LogChanges(const RequestContext& ctx, const protocol::AddRaftVoterRequest& request,
                const protocol::AddRaftVoterResponse& response) {
  LogOutcome(ctx, response.error_code, "voter addition", std::format("id={}", request.voter_id));
}

void LogChanges(const RequestContext& ctx, const protocol::RemoveRaftVoterRequest& request,
                const protocol::RemoveRaftVoterResponse& response) {
  LogOutcome(ctx, response.error_code, "voter removal", std::format("id={}", request.voter_id));
}

void LogChanges(const RequestContext& ctx, const protocol::AlterConfigsRequest& request,
                const protocol::AlterConfigsResponse& response) {
  LogConfigChanges(ctx, request, response, "replaced");
}

void LogChanges(const RequestContext& ctx, const protocol::IncrementalAlterConfigsRequest& request,
                const protocol::IncrementalAlterConfigsResponse& response) {
  LogConfigChanges(ctx, request, response, "altered");
}

std::string DescribeOffsetReset(RequestContext& ctx, const std::string& group,
                                std::span<const CommitItem> items) {
  constexpr std::chrono::minutes kCommitIntervalMax{1};
  const std::hash<std::string> hash;
  MemberlessCommit now{.time = ctx.received_at(), .group_hash = hash(group)};
  for (const CommitItem& item : items) {
    now.partitions_hash +=
        hash(item.tp.topic) * static_cast<std::size_t>(item.tp.partition.value() + 1);
    now.offset_sum += static_cast<std::uint64_t>(item.offset.value());
  }
  const MemberlessCommit last = std::exchange(ctx.mutable_connection().last_commit, now);
  // Consumers send the leader epoch if they know it, and may commit only what has changed.
  const bool advances = now.partitions_hash == last.partitions_hash
                            ? now.offset_sum >= last.offset_sum
                            : items.front().leader_epoch != kNoLeaderEpoch;
  if (now.group_hash == last.group_hash && now.time - last.time < kCommitIntervalMax && advances)
    return {};
  return Join(items, ",", [](const CommitItem& item) {
    return std::format("{}:{}", item.tp.ToString(), item.offset.value());
  });
}

}  // namespace gneiss::server
