// SPDX-License-Identifier: Apache-2.0
#include "server/admin/console/key_lookup.h"

#include <chrono>
#include <map>
#include <optional>
#include <span>
#include <string>
#include <utility>
#include <vector>

#include "protocol/messages/gneiss/find_key.h"
#include "server/admin/console/json_api.h"
#include "server/admin/console/key_encodings.h"
#include "server/admin/console/record_read.h"
#include "server/replica/partitions/key_indexer.h"

namespace gneiss::server::console {
namespace {

constexpr std::string_view kKeyLookupParameters[] = {"partition", "format", "key_format",
                                                     "value_format", "max_field_bytes"};
constexpr std::chrono::seconds kKeyScanTimeMax{2};

// One attempt. kWouldBlock: another one may succeed shortly.
struct KeyLookup {
  using Match = protocol::FindKeyResponse::KeyMatch;

  const ConsoleRequest& request;
  const TopicImage& topic;
  KeyEncodings key;
  std::optional<std::int64_t> only_partition;
  RenderOptions render;
  std::map<std::int32_t, Match> last_by_partition{};

  // The literal key comes first: it is the common case, and needs no schema.
  Result<boost::json::object> Run() {
    GNEISS_RETURN_IF_ERROR(AskLeaders(key.forms().stored.front()));
    if (!last_by_partition.empty()) return ReadNewest();
    key.AddVersionsOfSubject(topic);
    key.AddSchemasInUse(topic);
    GNEISS_RETURN_IF_ERROR(key.status());
    if (key.is_complete()) {
      for (const std::string& bytes : std::span(key.forms().stored).subspan(1)) {
        GNEISS_RETURN_IF_ERROR(AskLeaders(bytes));
      }
    } else {
      const TimePoint deadline = Clock::System().Now() + kKeyScanTimeMax;
      for (std::int32_t i = 0; std::cmp_less(i, topic.partitions.size()); ++i) {
        if (only_partition.value_or(i) != i) continue;
        GNEISS_RETURN_IF_ERROR(Scan(i, deadline));
      }
    }
    return ReadNewest();
  }

  void Consider(const Match& match) {
    Match& last = last_by_partition.try_emplace(match.partition, match).first->second;
    if (match.offset > last.offset) last = match;
  }

  Result<boost::json::object> ReadNewest() const {
    const Match* newest = nullptr;
    for (const auto& [partition, match] : last_by_partition) {
      if (newest == nullptr || match.timestamp >= newest->timestamp) newest = &match;
    }
    if (newest == nullptr) return Fail(Errc::kNotFound, "no record has this key");
    return Read(*newest);
  }

  ScanOptions OptionsForOneRecord() const {
    return {.isolation = Isolation::kCommitted,
            .limit = 1,
            .filter = {.key = key.forms()},
            .render = render};
  }

  Status Scan(std::int32_t partition, TimePoint deadline) {
    RecordQuery query{.options = OptionsForOneRecord()};
    query.options.is_backward = true;
    query.options.render.value_format = FieldFormat::kHex;
    query.cursor[partition].value = StartPosition::kLatestOffset;
    while (Clock::System().Now() < deadline) {
      GNEISS_ASSIGN_OR_RETURN(const auto page, ReadRecordPage(request, topic, query));
      if (const boost::json::array& found = page.at("records").as_array(); !found.empty()) {
        Consider(
            {partition, found[0].at("offset").as_int64(), found[0].at("timestamp").as_int64()});
        return {};
      }
      if (page.at("done").as_bool()) return {};
      GNEISS_ASSIGN_OR_RETURN(query.cursor, ParseRecordCursor(page.at("cursor").as_string()));
    }
    return Fail(
        Errc::kAlreadyExists,  // 409 Conflict
        "the stored bytes of this topic's keys do not follow from their JSON, and it is too large "
        "to scan; give the bytes with key_format=hex or text, or search with records?key=");
  }

  Status AskLeaders(const std::string& bytes) {
    std::map<BrokerId, std::vector<std::int32_t>> by_leader;
    for (std::size_t i = 0; i < topic.partitions.size(); ++i) {
      if (only_partition && std::cmp_not_equal(i, *only_partition)) continue;
      by_leader[topic.partitions[i].leader].push_back(static_cast<std::int32_t>(i));
    }
    for (auto& [leader, partitions] : by_leader) {
      GNEISS_ASSIGN_OR_RETURN(const auto matches, AskLeader(leader, bytes, std::move(partitions)));
      for (const Match& match : matches) Consider(match);
    }
    return {};
  }

  Result<std::vector<Match>> AskLeader(BrokerId leader, const std::string& bytes,
                                       std::vector<std::int32_t> partitions) const {
    if (leader.value() < 0) {
      return KafkaFailure(protocol::ErrorCode::kLeaderNotAvailable,
                          topic.name + "-" + std::to_string(partitions.front()));
    }
    const protocol::FindKeyRequest find{topic.id, std::move(partitions),
                                        SharedBytes::CopyOf(bytes)};
    auto response = request.kafka.To(leader).Call<protocol::FindKeyResponse>(find);
    Status status =
        response ? CheckFindError(response->error_code) : std::unexpected(response.error());
    if (status) return std::move(response->matches);
    // A leader that is unknown, or does not know the topic yet, says nothing about the key.
    if (status.error().code == Errc::kNotFound) status.error().code = Errc::kWouldBlock;
    return std::unexpected(status.error());
  }

  Status CheckFindError(std::int16_t code) const {
    switch (protocol::ErrorCodeFromWire(code)) {
      case protocol::ErrorCode::kOffsetNotAvailable:
        if (HasKeyIndex(*request.broker.metadata().image(), topic.name)) {
          return Fail(Errc::kWouldBlock, "the key index is catching up with the log; try again");
        }
        return Fail(Errc::kAlreadyExists,  // 409 Conflict
                    "the topic is too large to scan; set its config gneiss.key.index=true");
      case protocol::ErrorCode::kOffsetOutOfRange:
        return LogChanged();
      default:
        return CheckErrorCode(code, "topic " + topic.name);
    }
  }

  Result<boost::json::object> Read(const Match& match) const {
    if (match.partition < 0 || std::cmp_greater_equal(match.partition, topic.partitions.size())) {
      return Fail(Errc::kMalformed, "unknown partition in a FindKey response");
    }
    RecordQuery query{.options = OptionsForOneRecord()};
    query.cursor[match.partition].value = match.offset;
    GNEISS_ASSIGN_OR_RETURN(auto page, ReadRecordPage(request, topic, std::move(query)));
    boost::json::array& found = page.at("records").as_array();
    if (found.empty() || found[0].at("offset").as_int64() != match.offset) return LogChanged();
    if (found[0].at("value").is_null()) {
      return Fail(Errc::kNotFound, "the key was deleted by the tombstone at offset " +
                                       std::to_string(match.offset) + " of partition " +
                                       std::to_string(match.partition));
    }
    return std::move(found[0].as_object());
  }

  static std::unexpected<Error> LogChanged() {
    return Fail(Errc::kWouldBlock, "the log changed during the lookup; try again");
  }
};

}  // namespace

Result<boost::json::object> LookUpKey(const ConsoleRequest& request, const TopicImage& topic) {
  const HttpParameters& query = request.http.target.query;
  GNEISS_RETURN_IF_ERROR(CheckQueryNames(query, kKeyLookupParameters));
  GNEISS_ASSIGN_OR_RETURN(const auto partition,
                          QueryInteger(query, "partition", {0, std::ssize(topic.partitions) - 1}));
  GNEISS_ASSIGN_OR_RETURN(const auto render,
                          ParseRenderOptions(query, {.field_bytes_max = 1 << 20}));
  GNEISS_ASSIGN_OR_RETURN(const auto key,
                          KeyEncodings::Parse(request, request.http.path_parameters.at("key")));
  return RetryKeyRead([&] { return KeyLookup{request, topic, key, partition, render}.Run(); });
}

}  // namespace gneiss::server::console
