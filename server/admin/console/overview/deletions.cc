// SPDX-License-Identifier: Apache-2.0
#include <map>
#include <utility>

#include "protocol/messages/delete_groups.h"
#include "protocol/messages/delete_records.h"
#include "protocol/messages/delete_topics.h"
#include "server/admin/console/overview/group_reader.h"
#include "server/admin/console/overview/listing.h"
#include "server/admin/console/overview/offset_plan.h"
#include "server/admin/console/overview/resources.h"
#include "server/config/effective_config.h"
#include "server/metadata/topic_link.h"
#include "server/net/client/retry.h"

namespace gneiss::server::console {
namespace {

constexpr std::int32_t kDeleteTopicTimeoutMs = 10'000;
// Below the timeout of a request to another broker.
constexpr std::int32_t kDeleteRecordsTimeoutMs = 4000;
constexpr char kUndeletableRecords[] =
    "the topic has cleanup.policy=compact, or is a copy of an upstream topic";

Result<PartitionNumbers> PlanDeletion(ClusterReader& reader, const TopicImage& topic,
                                      boost::json::object& body) {
  // An ignored limit would delete more than was meant.
  for (const char* const name : {"offset", "timestamp"}) {
    if (body.contains(name) && body["to"] != name)
      return Fail(Errc::kInvalidArgument, std::string(name) + " requires to=" + name);
  }
  if (body.contains("offsets")) {
    if (body.contains("to") || body.contains("partitions"))
      return Fail(Errc::kInvalidArgument, "offsets excludes to and partitions");
    return ParsePlannedOffsets(reader, body["offsets"], &topic);
  }
  GNEISS_ASSIGN_OR_RETURN(const OffsetTarget target, ParseOffsetTarget(body));
  GNEISS_ASSIGN_OR_RETURN(const auto partitions, ParsePartitionList(topic, body["partitions"]));
  if (body["to"] != "offset") return PlanOffsets(reader, partitions, target);
  PartitionNumbers plan;  // not clamped: a mistyped offset must not empty a partition
  for (const TopicPartition& tp : partitions) plan[tp] = target.offset;
  return plan;
}

// Fails unless all partitions have a leader and reach their offset.
Result<boost::json::array> DescribeDeletion(ClusterReader& reader, const PartitionNumbers& plan) {
  PartitionSet partitions;
  for (const auto& [tp, offset] : plan) partitions.insert(tp);
  const auto bounds = reader.Bounds(partitions);
  boost::json::array rows;
  for (const auto& [tp, offset] : plan) {
    const auto log = ValueAt(bounds, tp);
    if (!log) return KafkaFailure(protocol::ErrorCode::kLeaderNotAvailable, tp.ToString());
    if (offset > log->high_watermark)
      return KafkaFailure(protocol::ErrorCode::kOffsetOutOfRange,
                          tp.ToString() + " ends at offset " + std::to_string(log->high_watermark));
    boost::json::object& row = rows.emplace_back(PartitionJson(tp)).get_object();
    row["previous"] = log->log_start;
    row["offset"] = std::max(offset, log->log_start);
  }
  return rows;
}

Status DeletePlannedRecords(ClusterReader& reader, const PartitionNumbers& plan) {
  std::map<BrokerId, protocol::DeleteRecordsRequest> by_leader;
  for (const auto& [tp, offset] : plan) {
    auto& topics = by_leader[reader.FindPartition(tp)->leader].topics;
    if (topics.empty()) topics.emplace_back().name = tp.topic;
    topics.back().partitions.push_back({tp.partition.value(), offset});
  }
  constexpr char kPartial[] = "some of the records may have been deleted";
  for (auto& [leader, message] : by_leader) {
    message.timeout_ms = kDeleteRecordsTimeoutMs;
    const auto response = reader.To(leader).Call<protocol::DeleteRecordsResponse>(message);
    if (!response) return Fail(response.error().code, response.error().detail + "; " + kPartial);
    const protocol::ErrorCode error = client::FirstError(response->topics);
    if (error == protocol::ErrorCode::kPolicyViolation)
      return KafkaFailure(error, kUndeletableRecords);
    GNEISS_RETURN_IF_ERROR(CheckErrorCode(ToWire(error), kPartial));
  }
  return {};
}

}  // namespace

JsonResult PostRecordsDeletion(ClusterReader& reader) {
  GNEISS_ASSIGN_OR_RETURN(
      auto body, ParseBody(reader.request().http.body, {"to", "offset", "timestamp", "partitions",
                                                        "offsets", "id", "dry_run", "confirm"}));
  GNEISS_ASSIGN_OR_RETURN(const auto topic,
                          reader.TopicToChange(AclOperation::kDelete, body["id"]));
  GNEISS_ASSIGN_OR_RETURN(const bool is_dry_run, IsDryRunElseConfirmed(body, topic->name));
  const MetadataImage& image = *reader.image();
  const TopicConfig config =
      ResolveTopicConfig(reader.request().broker.config(), image,
                         image.Configs(ConfigResourceType::kTopic, topic->name));
  if ((config.cleanup_compact && !config.cleanup_delete) ||
      ReadTopicLink(image, topic->name).IsCopy())
    return KafkaFailure(protocol::ErrorCode::kPolicyViolation, kUndeletableRecords);
  GNEISS_ASSIGN_OR_RETURN(const PartitionNumbers plan, PlanDeletion(reader, *topic, body));
  if (plan.empty()) return Fail(Errc::kInvalidArgument, "no partition is chosen");
  GNEISS_ASSIGN_OR_RETURN(auto rows, DescribeDeletion(reader, plan));
  if (!is_dry_run) {
    GNEISS_RETURN_IF_ERROR(DeletePlannedRecords(reader, plan));
  }
  return boost::json::object{{"dry_run", is_dry_run}, {"offsets", std::move(rows)}};
}

JsonResult PostTopicDeletion(ClusterReader& reader) {
  GNEISS_ASSIGN_OR_RETURN(auto body, ParseBody(reader.request().http.body, {"id", "confirm"}));
  GNEISS_ASSIGN_OR_RETURN(const auto topic,
                          reader.TopicToChange(AclOperation::kDelete, body["id"]));
  GNEISS_RETURN_IF_ERROR(IsDryRunElseConfirmed(body, topic->name));
  protocol::DeleteTopicsRequest message;
  message.topics.emplace_back().topic_id = topic->id;
  message.timeout_ms = kDeleteTopicTimeoutMs;
  GNEISS_ASSIGN_OR_RETURN(
      const auto response,
      reader.request().kafka.ToSelf().Call<protocol::DeleteTopicsResponse>(message));
  GNEISS_RETURN_IF_ERROR(CheckOnlyResult(response.responses, "topic " + topic->name));
  return boost::json::object{{"name", topic->name}};
}

JsonResult PostGroupDeletion(ClusterReader& reader) {
  const ConsoleRequest& request = reader.request();
  const std::string& name = request.http.path_parameters.at("group");
  GNEISS_ASSIGN_OR_RETURN(auto body, ParseBody(request.http.body, {"confirm"}));
  GNEISS_RETURN_IF_ERROR(IsDryRunElseConfirmed(body, name));
  if (!request.access.MayGroup(AclOperation::kDelete, name))
    return KafkaFailure(protocol::ErrorCode::kGroupAuthorizationFailed, "group " + name);
  GNEISS_ASSIGN_OR_RETURN(const GroupView group, DescribeNamedGroup(reader, name));
  if (!group.members.empty())
    return KafkaFailure(protocol::ErrorCode::kNonEmptyGroup, "stop the group's members first");
  const protocol::DeleteGroupsRequest message{.groups_names = {name}};
  GNEISS_ASSIGN_OR_RETURN(
      const auto response,
      reader.To(group.coordinator).Call<protocol::DeleteGroupsResponse>(message));
  GNEISS_RETURN_IF_ERROR(CheckOnlyResult(response.results, "group " + name));
  return boost::json::object{{"name", name}};
}

}  // namespace gneiss::server::console
