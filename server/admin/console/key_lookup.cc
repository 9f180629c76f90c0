// SPDX-License-Identifier: Apache-2.0
#include "server/admin/console/key_lookup.h"

#include <chrono>
#include <map>
#include <optional>
#include <string>
#include <tuple>
#include <utility>
#include <vector>

#include "protocol/base/backoff.h"
#include "protocol/messages/gneiss/find_key.h"
#include "server/admin/console/json_api.h"
#include "server/admin/console/record_read.h"
#include "server/replica/partitions/key_indexer.h"

namespace gneiss::server::console {
namespace {

constexpr std::string_view kKeyLookupParameters[] = {"partition", "format", "max_field_bytes"};
constexpr std::chrono::milliseconds kKeyLookupRetryMax{1000}, kKeyLookupBackoff{50};

// One attempt. kWouldBlock: another one may succeed shortly.
struct KeyLookup {
  using Match = protocol::FindKeyResponse::KeyMatch;

  const ConsoleRequest& request;
  const TopicImage& topic;
  const std::string& key;
  std::optional<std::int64_t> only_partition;
  RenderOptions render;

  Result<boost::json::object> Run() const {
    std::map<BrokerId, std::vector<std::int32_t>> by_leader;
    for (std::size_t i = 0; i < topic.partitions.size(); ++i) {
      if (only_partition && std::cmp_not_equal(i, *only_partition)) continue;
      by_leader[topic.partitions[i].leader].push_back(static_cast<std::int32_t>(i));
    }
    const auto rank = [](const Match& match) { return std::tie(match.timestamp, match.partition); };
    std::optional<Match> newest;
    for (auto& [leader, partitions] : by_leader) {
      GNEISS_ASSIGN_OR_RETURN(const auto matches, AskLeader(leader, std::move(partitions)));
      for (const Match& match : matches) {
        if (!newest || rank(match) > rank(*newest)) newest = match;
      }
    }
    if (!newest) return Fail(Errc::kNotFound, "no record has this key");
    return Read(*newest);
  }

  Result<std::vector<Match>> AskLeader(BrokerId leader,
                                       std::vector<std::int32_t> partitions) const {
    if (leader.value() < 0) {
      return KafkaFailure(protocol::ErrorCode::kLeaderNotAvailable,
                          topic.name + "-" + std::to_string(partitions.front()));
    }
    const protocol::FindKeyRequest find{topic.id, std::move(partitions), SharedBytes::CopyOf(key)};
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
    RecordQuery query;
    query.options = {.isolation = Isolation::kCommitted, .limit = 1, .key = key, .render = render};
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
  const KeyLookup lookup{request, topic, request.http.path_parameters.at("key"), partition, render};
  const TimePoint deadline = Clock::System().Now() + kKeyLookupRetryMax;
  for (Backoff backoff(kKeyLookupBackoff, kKeyLookupBackoff);;) {
    auto record = lookup.Run();
    if (record || record.error().code != Errc::kWouldBlock || !backoff.Sleep(deadline))
      return record;
  }
}

}  // namespace gneiss::server::console
