// SPDX-License-Identifier: Apache-2.0
#include "server/admin/console/record_produce.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "protocol/records/batch_builder.h"
#include "protocol/records/murmur2.h"
#include "server/admin/console/json_api.h"
#include "server/admin/console/record_json.h"
#include "server/admin/console/schema_encoder.h"
#include "server/net/client/calls/produce.h"

namespace gneiss::server::console {
namespace {

constexpr std::int32_t kConsoleProduceTimeoutMs = 3000;

struct PostedRecord {
  using Headers = std::vector<std::pair<std::string, std::optional<std::string>>>;

  std::optional<std::string> key{};
  std::optional<std::string> value{};
  Headers headers{};
  TimestampMs timestamp = kNoTimestamp;
  std::size_t partition = 0;
};

Result<PostedRecord::Headers> ParsePostedHeaders(const boost::json::value& list) {
  PostedRecord::Headers headers;
  if (list.is_null()) return headers;
  const auto is_header = [](const boost::json::value& header) {
    const boost::json::object* object = header.if_object();
    return object != nullptr && object->size() == 2 && object->contains("value") &&
           object->contains("key") && object->at("key").is_string();
  };
  if (!list.is_array() || !std::ranges::all_of(list.get_array(), is_header)) {
    return Fail(Errc::kInvalidArgument, "headers must be an array of objects with key and value");
  }
  for (const boost::json::value& header : list.get_array()) {
    const std::string name = "headers[" + std::to_string(headers.size()) + "].value";
    GNEISS_ASSIGN_OR_RETURN(auto value, EncodeField(header.at("value"), name));
    headers.emplace_back(std::string(header.at("key").get_string()), std::move(value));
  }
  return headers;
}

std::size_t DefaultPartitionOf(const PostedRecord& record, const TopicImage& topic,
                               TimestampMs now) {
  const std::size_t count = topic.partitions.size();
  if (record.key) return records::Murmur2(*record.key) % count;
  auto turn = static_cast<std::size_t>(now);
  for (std::size_t i = 0; i < count && topic.partitions[turn % count].leader.value() < 0; ++i)
    ++turn;
  return turn % count;
}

Result<std::optional<std::string>> EncodeKeyOrValue(const ConsoleRequest& request,
                                                    const TopicImage& topic,
                                                    const boost::json::value& field,
                                                    const std::string& name) {
  const auto* const format = field.is_object() ? field.get_object().if_contains("format") : nullptr;
  if (format == nullptr || *format != "schema") return EncodeField(field, name);
  GNEISS_ASSIGN_OR_RETURN(std::string bytes,
                          EncodeWithSchema(request, topic.name, field.get_object(), name));
  return bytes;
}

Result<PostedRecord> ParsePostedRecord(const ConsoleRequest& request, const TopicImage& topic,
                                       TimestampMs now) {
  GNEISS_ASSIGN_OR_RETURN(auto body, ParseBody(request.http.body, {"key", "value", "headers",
                                                                   "partition", "timestamp"}));
  if (!body.contains("value")) {
    return Fail(Errc::kInvalidArgument, "value is required; null produces a tombstone");
  }
  PostedRecord record;
  GNEISS_ASSIGN_OR_RETURN(record.key, EncodeKeyOrValue(request, topic, body["key"], "key"));
  GNEISS_ASSIGN_OR_RETURN(record.value, EncodeKeyOrValue(request, topic, body["value"], "value"));
  GNEISS_ASSIGN_OR_RETURN(record.headers, ParsePostedHeaders(body["headers"]));
  GNEISS_ASSIGN_OR_RETURN(const auto timestamp, JsonInteger(body["timestamp"], "timestamp"));
  record.timestamp = timestamp.value_or(now);
  const IntegerRange existing{0, std::ssize(topic.partitions) - 1};
  GNEISS_ASSIGN_OR_RETURN(const auto partition,
                          JsonInteger(body["partition"], "partition", existing));
  record.partition =
      partition ? static_cast<std::size_t>(*partition) : DefaultPartitionOf(record, topic, now);
  return record;
}

Result<client::Produce> ProduceRequestFor(const PostedRecord& record, const TopicImage& topic) {
  std::vector<records::HeaderView> headers;
  for (const auto& [key, value] : record.headers) headers.push_back({key, value});
  records::BatchBuilder builder;
  builder.Add(records::NewRecord{record.timestamp, record.key, record.value, headers});
  GNEISS_ASSIGN_OR_RETURN(std::string batch, builder.Build());
  const TopicPartition tp{topic.name, PartitionId(static_cast<std::int32_t>(record.partition))};
  return client::Produce{.partitions = {{tp, SharedBytes::Own(std::move(batch)), topic.id}},
                         .timeout_ms = kConsoleProduceTimeoutMs};
}

}  // namespace

Result<boost::json::object> ProduceTopicRecord(const ConsoleRequest& request,
                                               const TopicImage& topic) {
  GNEISS_ASSIGN_OR_RETURN(const PostedRecord record,
                          ParsePostedRecord(request, topic, request.broker.clock().WallMs()));
  const std::string name = topic.name + "-" + std::to_string(record.partition);
  const BrokerId leader = topic.partitions[record.partition].leader;
  if (leader.value() < 0) return KafkaFailure(protocol::ErrorCode::kLeaderNotAvailable, name);
  GNEISS_ASSIGN_OR_RETURN(const auto produce, ProduceRequestFor(record, topic));
  GNEISS_ASSIGN_OR_RETURN(const auto reply, request.kafka.To(leader).Call(produce));
  const auto& result = reply.partitions[0];
  GNEISS_RETURN_IF_ERROR(
      CheckErrorCode(result.error_code, client::ErrorMessageOf(result).value_or(name)));
  const bool is_stamped = result.log_append_time_ms != kNoTimestamp;
  return boost::json::object{
      {"partition", record.partition},
      {"offset", result.base_offset},
      {"timestamp", is_stamped ? result.log_append_time_ms : record.timestamp}};
}

}  // namespace gneiss::server::console
