// SPDX-License-Identifier: Apache-2.0
#include <algorithm>
#include <ranges>
#include <utility>

#include "protocol/messages/alter_share_group_offsets.h"
#include "server/admin/console/overview/group_reader.h"
#include "server/admin/console/overview/listing.h"
#include "server/admin/console/overview/offset_plan.h"
#include "server/admin/console/overview/resources.h"
#include "server/net/client/calls/offset_commit.h"
#include "server/net/client/retry.h"

namespace gneiss::server::console {
namespace {

Result<PartitionSet> ParseResetScope(const ClusterReader& reader, const GroupView& group,
                                     boost::json::object& body) {
  GNEISS_ASSIGN_OR_RETURN(const auto name, JsonString(body["topic"], "topic"));
  const boost::json::value& indexes = body["partitions"];
  if (!indexes.is_null() && (!name || !indexes.is_array())) {
    return Fail(Errc::kInvalidArgument, "partitions must be an array, and requires topic");
  }
  PartitionSet partitions;
  if (!name) {
    for (const auto& [tp, progress] : group.partitions) partitions.insert(tp);
    return partitions;
  }
  GNEISS_ASSIGN_OR_RETURN(const auto topic, reader.FindTopic(*name));
  return ParsePartitionList(*topic, indexes);
}

Result<PartitionNumbers> PlanReset(ClusterReader& reader, const GroupView& group,
                                   boost::json::object& body) {
  if (!body.contains("offsets")) {
    GNEISS_ASSIGN_OR_RETURN(const OffsetTarget target, ParseOffsetTarget(body));
    GNEISS_ASSIGN_OR_RETURN(const PartitionSet partitions, ParseResetScope(reader, group, body));
    return PlanOffsets(reader, partitions, target);
  }
  if (body.contains("to") || body.contains("topic") || body.contains("partitions"))
    return Fail(Errc::kInvalidArgument, "offsets excludes to, topic and partitions");
  GNEISS_ASSIGN_OR_RETURN(auto plan, ParsePlannedOffsets(reader, body["offsets"], nullptr));
  const auto bounds = reader.Bounds(plan | std::views::keys | std::ranges::to<PartitionSet>());
  for (const auto& [tp, offset] : plan) {
    const auto log = ValueAt(bounds, tp);
    if (!log) return KafkaFailure(protocol::ErrorCode::kLeaderNotAvailable, tp.ToString());
    if (offset >= log->log_start && offset <= log->high_watermark) continue;
    return Fail(Errc::kInvalidArgument, "offset " + std::to_string(offset) + " is no longer in " +
                                            tp.ToString() + "; preview the reset again");
  }
  return plan;
}

Status CheckResetResponse(const auto& results) {
  return CheckErrorCode(ToWire(client::FirstError(results)), "not all offsets were reset");
}

Status CommitPlan(ClusterReader& reader, const GroupView& group, const PartitionNumbers& plan) {
  client::OffsetCommit call{group.name};
  for (const auto& [tp, offset] : plan) call.partitions.push_back({tp, Offset(offset)});
  GNEISS_ASSIGN_OR_RETURN(const auto results, reader.To(group.coordinator).Call(call));
  return CheckResetResponse(results);
}

Status AlterStartOffsets(ClusterReader& reader, const GroupView& group,
                         const PartitionNumbers& plan) {
  protocol::AlterShareGroupOffsetsRequest message;
  message.group_id = group.name;
  for (const auto& [tp, offset] : plan) {
    if (message.topics.empty() || message.topics.back().topic_name != tp.topic) {
      message.topics.emplace_back().topic_name = tp.topic;
    }
    message.topics.back().partitions.push_back({tp.partition.value(), offset});
  }
  GNEISS_ASSIGN_OR_RETURN(
      const auto response,
      reader.To(group.coordinator).Call<protocol::AlterShareGroupOffsetsResponse>(message));
  GNEISS_RETURN_IF_ERROR(CheckErrorCode(response.error_code, "group " + group.name));
  return CheckResetResponse(response.responses);
}

}  // namespace

JsonResult PostOffsets(ClusterReader& reader) {
  const HttpRequest& http = reader.request().http;
  GNEISS_ASSIGN_OR_RETURN(auto body, ParseBody(http.body, {"to", "offset", "timestamp", "topic",
                                                           "partitions", "offsets", "dry_run"}));
  const boost::json::value dry_run = body.contains("dry_run") ? body["dry_run"] : false;
  if (!dry_run.is_bool()) return Fail(Errc::kInvalidArgument, "dry_run must be true or false");
  GNEISS_ASSIGN_OR_RETURN(GroupView group,
                          DescribeNamedGroup(reader, http.path_parameters.at("group")));
  if (!reader.request().access.MayGroup(AclOperation::kRead, group.name))
    return KafkaFailure(protocol::ErrorCode::kGroupAuthorizationFailed, "group " + group.name);
  if (!group.members.empty())
    return KafkaFailure(protocol::ErrorCode::kNonEmptyGroup, "stop the group's members first");
  GNEISS_ASSIGN_OR_RETURN(const PartitionNumbers plan, PlanReset(reader, group, body));
  if (plan.empty()) return Fail(Errc::kInvalidArgument, "there are no partitions to reset");
  for (const auto& [tp, offset] : plan) {
    if (!reader.request().access.MayTopic(AclOperation::kRead, tp.topic)) {
      return KafkaFailure(protocol::ErrorCode::kTopicAuthorizationFailed, "topic " + tp.topic);
    }
  }
  if (!dry_run.get_bool()) {
    GNEISS_RETURN_IF_ERROR(group.type == "share" ? AlterStartOffsets(reader, group, plan)
                                                 : CommitPlan(reader, group, plan));
  }
  boost::json::array rows;
  for (const auto& [tp, offset] : plan) {
    boost::json::object& row = rows.emplace_back(PartitionJson(tp)).get_object();
    row["previous"] = OrNull(group.partitions[tp].committed);
    row["offset"] = offset;
  }
  return boost::json::object{{"dry_run", dry_run}, {"offsets", std::move(rows)}};
}

}  // namespace gneiss::server::console
