// SPDX-License-Identifier: Apache-2.0
#include "server/admin/console/overview/offset_plan.h"

#include <algorithm>

#include "server/admin/console/json_api.h"
#include "server/base/isolation_level.h"

namespace gneiss::server::console {

Result<OffsetTarget> ParseOffsetTarget(boost::json::object& body) {
  GNEISS_ASSIGN_OR_RETURN(const auto to, JsonString(body["to"], "to"));
  if (to == "earliest") return OffsetTarget{.offset = 0};
  if (to == "latest") return OffsetTarget();
  if (to != "offset" && to != "timestamp") {
    return Fail(Errc::kInvalidArgument, "to must be earliest, latest, offset or timestamp");
  }
  GNEISS_ASSIGN_OR_RETURN(const auto number, JsonInteger(body[*to], *to));
  if (!number) return Fail(Errc::kInvalidArgument, *to + " is required");
  return to == "offset" ? OffsetTarget{.offset = *number} : OffsetTarget{.timestamp = number};
}

Result<PartitionSet> ParsePartitionList(const TopicImage& topic,
                                        const boost::json::value& indexes) {
  if (indexes.is_null()) return PartitionsOf(topic);
  if (!indexes.is_array()) return Fail(Errc::kInvalidArgument, "partitions must be an array");
  PartitionSet partitions;
  for (const boost::json::value& element : indexes.get_array()) {
    GNEISS_ASSIGN_OR_RETURN(
        const auto index,
        JsonInteger(element, "a partition", {.max = std::ssize(topic.partitions) - 1}));
    if (!index) return Fail(Errc::kInvalidArgument, "a partition must not be null");
    partitions.insert({topic.name, PartitionId(static_cast<std::int32_t>(*index))});
  }
  return partitions;
}

Result<PartitionNumbers> ParsePlannedOffsets(const ClusterReader& reader, boost::json::value rows,
                                             const TopicImage* only_topic) {
  auto invalid = Fail(Errc::kInvalidArgument,
                      "offsets must be an array as a dry run returns it, with each partition once");
  if (!rows.is_array()) return invalid;
  PartitionNumbers plan;
  for (boost::json::value& row : rows.get_array()) {
    if (!row.is_object()) return invalid;
    boost::json::object& fields = row.get_object();
    const TopicImage* topic = only_topic;
    if (topic == nullptr) {
      if (!fields["topic"].is_string()) return invalid;
      GNEISS_ASSIGN_OR_RETURN(const auto named,
                              reader.FindTopic(std::string(fields["topic"].get_string())));
      topic = named.get();  // the reader's image keeps it
    }
    GNEISS_ASSIGN_OR_RETURN(
        const auto index,
        JsonInteger(fields["partition"], "partition", {.max = std::ssize(topic->partitions) - 1}));
    GNEISS_ASSIGN_OR_RETURN(const auto offset, JsonInteger(fields["offset"], "offset"));
    if (!index || !offset) return invalid;
    const TopicPartition tp{topic->name, PartitionId(static_cast<std::int32_t>(*index))};
    if (!plan.emplace(tp, *offset).second) return invalid;
  }
  return plan;
}

Result<PartitionNumbers> PlanOffsets(ClusterReader& reader, const PartitionSet& partitions,
                                     const OffsetTarget& target) {
  const auto bounds = reader.Bounds(partitions);
  const PartitionNumbers at_time =
      target.timestamp ? reader.ListOffsets(partitions, *target.timestamp, kReadUncommitted)
                       : PartitionNumbers();
  PartitionNumbers plan;
  for (const TopicPartition& tp : partitions) {
    const auto log = ValueAt(bounds, tp);
    const auto offset = target.timestamp ? ValueAt(at_time, tp) : target.offset;
    if (!log || !offset) {
      return KafkaFailure(protocol::ErrorCode::kLeaderNotAvailable, tp.ToString());
    }
    plan[tp] = *offset < 0 ? log->high_watermark
                           : std::clamp(*offset, log->log_start, log->high_watermark);
  }
  return plan;
}

}  // namespace gneiss::server::console
