// SPDX-License-Identifier: Apache-2.0
#include "server/admin/console/record_read.h"

#include <algorithm>
#include <map>
#include <set>
#include <utility>
#include <vector>

#include "protocol/base/backoff.h"
#include "protocol/messages/gneiss/find_key.h"
#include "protocol/records/murmur2.h"
#include "server/admin/console/json_api.h"
#include "server/admin/console/key_encodings.h"
#include "server/admin/console/record_decoder.h"
#include "server/admin/console/record_query.h"
#include "server/config/event_topics.h"
#include "server/metadata/metadata_source.h"
#include "server/net/client/calls/fetch.h"
#include "server/net/client/calls/list_offsets.h"
#include "server/replica/partitions/key_indexer.h"

namespace gneiss::server::console {
namespace {

std::int32_t PartitionOfKey(const TopicImage& topic, std::string_view key) {
  return static_cast<std::int32_t>(records::Murmur2(key) % topic.partitions.size());
}

// The state of one request. A partition that fails does not stop the others.
class RecordPageReader {
 public:
  RecordPageReader(const ConsoleRequest& request, const TopicImage& topic, RecordQuery query)
      : request_(request), topic_(topic), query_(std::move(query)) {
    for (const auto& [index, start] : query_.cursor)
      partitions_.push_back({.index = index, .listed = query_.offsets, .reached = start.reached});
  }

  Result<boost::json::object> Read() {
    GNEISS_RETURN_IF_ERROR(ResolvePositions());
    const FetchBatches fetch = [this](std::int32_t index, std::int64_t offset,
                                      Isolation isolation) {
      return Fetch(index, offset, isolation);
    };
    const std::int64_t remaining = Remaining();
    ScanResult result = ScanRecords(partitions_, query_.options, fetch, request_.broker.clock());
    const auto has_failed = [](const ScanPartition& one) { return one.error.has_value(); };
    const auto failed = std::ranges::find_if(partitions_, has_failed);
    if (query_.is_history && failed != partitions_.end())
      return Fail(Errc::kWouldBlock, *failed->error);
    const auto has_listed = [](const ScanPartition& one) {
      return one.listed && !one.listed->empty();
    };
    if (query_.is_history && result.records.empty() && result.scanned == 0 &&
        std::ranges::any_of(partitions_, has_listed))
      return Fail(Errc::kWouldBlock,
                  "the key's records were just replaced, or a quota applies; try again");
    if (result.records.empty() && std::ranges::all_of(partitions_, has_failed)) {
      return Fail(Errc::kInternal, *partitions_.front().error);
    }
    if (remaining > 0 && Remaining() == remaining && result.scanned == 0)
      throttle_ms_ = std::max(throttle_ms_, kBackoffMs);
    return ToJson(std::move(result));
  }

 private:
  using Partitions = std::vector<ScanPartition*>;
  static constexpr std::int32_t kBackoffMs = 250;
  static constexpr std::int32_t kListOffsetsTimeoutMs = 1000;

  BrokerId LeaderOf(std::int32_t index) const {
    return topic_.partitions[static_cast<std::size_t>(index)].leader;
  }
  std::string NameOf(std::int32_t index) const { return topic_.name + "-" + std::to_string(index); }

  Status ResolvePositions() {
    std::map<BrokerId, Partitions> by_leader;
    for (ScanPartition& one : partitions_) by_leader[LeaderOf(one.index)].push_back(&one);
    for (const auto& [leader, led] : by_leader) {
      Status listed = ListBounds(leader, led);
      if (!listed && listed.error().code == Errc::kResourceExhausted) return listed;
      for (ScanPartition* partition : led) {
        if (!listed) partition->error = listed.error().detail;
        partition->position = partition->error ? -1 : StartOf(*partition);
      }
      if (query_.uses_key_index && !query_.is_history) SkipByKeyIndex(leader, led);
    }
    if (!query_.uses_key_index || !query_.is_history) return {};
    has_used_key_index_ = true;
    for (ScanPartition& one : partitions_) {
      // Also at the last stable offset, since the key may have a record behind it.
      if (!one.error) GNEISS_RETURN_IF_ERROR(ListHistory(one));
    }
    return {};
  }

  Status ListHistory(ScanPartition& one) const {
    const ScanOptions& options = query_.options;
    // On a compacted topic only the newest record counts, which may be beyond the listed end.
    const StartPosition start = query_.cursor.at(one.index);
    const bool is_from_end =
        options.is_backward && !start.is_timestamp && start.value == StartPosition::kLatestOffset;
    std::set<std::int64_t> offsets;
    for (const std::string& key : options.filter.key->stored) {
      if (PartitionOfKey(topic_, key) != one.index) continue;
      const protocol::FindKeyRequest find{topic_.id,
                                          {one.index},
                                          SharedBytes::CopyOf(key),
                                          static_cast<std::int32_t>(options.limit + 1),
                                          is_from_end ? INT64_MAX : one.position,
                                          options.is_backward};
      const auto response =
          request_.kafka.To(LeaderOf(one.index)).Call<protocol::FindKeyResponse>(find);
      if (!response) return Fail(Errc::kWouldBlock, response.error().detail);
      if (response->error_code == ToWire(protocol::ErrorCode::kUnstableOffsetCommit))
        return Fail(Errc::kWouldBlock,
                    "the key has a record in or behind an open transaction; try again");
      const Status found =
          CheckErrorCode(response->error_code,
                         "the key index of " + NameOf(one.index) + " is not ready; try again");
      if (!found) return Fail(Errc::kWouldBlock, found.error().detail);
      for (const auto& match : response->matches) offsets.insert(match.offset);
    }
    // Records may have been committed since the bounds were listed.
    if (!offsets.empty())
      one.last_stable_offset = std::max(one.last_stable_offset, *offsets.rbegin() + 1);
    one.high_watermark = std::max(one.high_watermark, one.last_stable_offset);
    if (is_from_end) one.position = one.last_stable_offset;
    std::vector<std::int64_t>& listed = one.listed.emplace(offsets.begin(), offsets.end());
    if (options.is_backward) std::ranges::reverse(listed);
    one.has_unlisted = listed.size() > options.limit;
    if (one.has_unlisted) listed.resize(options.limit);
    return {};
  }

  // No committed record between a key's newest one and the last stable offset has that key. The
  // bounds were listed first, so the lookup covers them. If it fails, the log is scanned.
  void SkipByKeyIndex(BrokerId leader, Partitions led) {
    std::erase_if(led,
                  [&](const ScanPartition* one) { return one->Remaining(query_.options) == 0; });
    if (led.empty()) return;
    protocol::FindKeyRequest find;
    find.topic_id = topic_.id;
    for (const ScanPartition* one : led) find.partitions.push_back(one->index);
    std::map<std::int32_t, std::int64_t> ends;
    for (const std::string& key : query_.options.filter.key->stored) {
      find.key = SharedBytes::CopyOf(key);
      const auto response = request_.kafka.To(leader).Call<protocol::FindKeyResponse>(find);
      if (!response || response->error_code != 0) return;
      for (const auto& match : response->matches)
        ends[match.partition] = std::max(ends[match.partition], match.offset + 1);
    }
    has_used_key_index_ = true;
    for (ScanPartition* one : led) {
      const std::int64_t end = std::max(ends[one->index], one->log_start_offset);
      if (one->position < end || one->position > one->last_stable_offset) continue;
      one->position = query_.options.is_backward ? end : one->last_stable_offset;
    }
  }

  std::int64_t StartOf(const ScanPartition& partition) const {
    const StartPosition start = query_.cursor.at(partition.index);
    const std::int64_t end = partition.EndFor(query_.options.isolation);
    const std::int64_t offset = start.is_timestamp ? partition.position : start.value;
    if (offset < 0 || offset == StartPosition::kLatestOffset) return end;
    return std::max(partition.log_start_offset,
                    std::min(offset, query_.options.is_backward ? end : partition.high_watermark));
  }

  // In ascending order, so that the offsets stay ordered while the log grows.
  Status ListBounds(BrokerId leader, const Partitions& led) const {
    if (leader.value() < 0)
      return KafkaFailure(protocol::ErrorCode::kLeaderNotAvailable, topic_.name);
    GNEISS_RETURN_IF_ERROR(List(leader, led, client::kEarliest, &ScanPartition::log_start_offset));
    GNEISS_RETURN_IF_ERROR(List(leader, led, client::kLatest, &ScanPartition::last_stable_offset));
    GNEISS_RETURN_IF_ERROR(List(leader, led, client::kLatest, &ScanPartition::high_watermark));
    return List(leader, led, std::nullopt, &ScanPartition::position);
  }

  // Sets `field` of the partitions. Without `timestamp`, looks up those in the cursor.
  Status List(BrokerId leader, const Partitions& led, std::optional<std::int64_t> timestamp,
              std::int64_t ScanPartition::* field) const {
    client::ListOffsets call{.timeout_ms = kListOffsetsTimeoutMs};
    if (field == &ScanPartition::last_stable_offset) call.isolation_level = kReadCommitted;
    Partitions asked;
    for (ScanPartition* partition : led) {
      const StartPosition start = query_.cursor.at(partition->index);
      if (!timestamp && !start.is_timestamp) continue;
      call.partitions.push_back(
          {{topic_.name, PartitionId(partition->index)}, timestamp.value_or(start.value)});
      asked.push_back(partition);
    }
    if (asked.empty()) return {};
    GNEISS_ASSIGN_OR_RETURN(const auto listed, request_.kafka.To(leader).Call(call));
    for (std::size_t i = 0; i < asked.size(); ++i) {
      asked[i]->*field = listed[i].offset;
      const Status status = CheckErrorCode(listed[i].error_code, NameOf(asked[i]->index));
      if (!status) asked[i]->error = status.error().detail;
    }
    return {};
  }

  Result<FetchedBatches> Fetch(std::int32_t index, std::int64_t offset, Isolation isolation) {
    const TopicPartition tp{topic_.name, PartitionId(index)};
    const client::Fetch call{
        .partitions = {{tp, Offset(offset), kNoLeaderEpoch, topic_.id}},
        .isolation_level = std::to_underlying(isolation),
        .partition_bytes_max = partitions_.front().listed ? 1 : kScanFetchBytes};
    const auto reply = request_.kafka.To(LeaderOf(index)).Call(call);
    if (!reply && reply.error().code == Errc::kResourceExhausted) return FetchedBatches();
    if (!reply) return std::unexpected(reply.error());
    throttle_ms_ = std::max(throttle_ms_, reply->throttle_time_ms);
    const auto& data = reply->partitions[0];
    if (data.error_code == client::kNotInResponse) return FetchedBatches();  // throttled
    // Retention has overtaken the scan. The next request starts at the new log start offset.
    if (data.error_code == ToWire(protocol::ErrorCode::kOffsetOutOfRange)) return FetchedBatches();
    GNEISS_RETURN_IF_ERROR(CheckErrorCode(data.error_code, NameOf(index)));
    return client::BatchesOf(data);
  }

  std::int64_t Remaining() const {
    std::int64_t remaining = 0;
    for (const ScanPartition& one : partitions_) remaining += one.Remaining(query_.options);
    return remaining;
  }

  boost::json::object ToJson(ScanResult result) const {
    RecordCursor next = query_.cursor;
    RecordCursor ends;
    boost::json::array described;
    for (const ScanPartition& one : partitions_) {
      const bool is_resolved = one.position >= 0;
      const bool is_merged = partitions_.size() > 1 && one.Remaining(query_.options) > 0;
      if (is_resolved)
        next[one.index] = {.value = one.position,
                           .reached = is_merged ? one.reached : std::nullopt};
      ends[one.index].value =
          is_resolved ? one.EndFor(query_.options.isolation) : StartPosition::kLatestOffset;
      described.emplace_back(boost::json::object{{"partition", one.index},
                                                 {"log_start_offset", one.log_start_offset},
                                                 {"last_stable_offset", one.last_stable_offset},
                                                 {"high_watermark", one.high_watermark},
                                                 {"error", OrNull(one.error)}});
    }
    return {{"records", std::move(result.records)},
            {"partitions", std::move(described)},
            {"topic_id", topic_.id.ToString()},
            {"partition_count", topic_.partitions.size()},
            {"cursor", FormatCursor(next)},
            {"follow_cursor", FormatCursor(ends)},
            {"done", Remaining() == 0},
            {"scanned", result.scanned},
            {"key_index", has_used_key_index_},
            {"remaining", Remaining()},
            {"throttle_time_ms", throttle_ms_}};
  }

  const ConsoleRequest& request_;
  const TopicImage& topic_;
  const RecordQuery query_;
  std::vector<ScanPartition> partitions_;
  std::int32_t throttle_ms_ = 0;
  bool has_used_key_index_ = false;
};

// Reads only the key's partition, so that the others may be offline.
Result<boost::json::object> ReadKeyHistory(const ConsoleRequest& request, const TopicImage& topic,
                                           RecordQuery query) {
  RecordCursor wanted;
  for (const std::string& key : query.options.filter.key->stored) {
    const auto found = query.cursor.find(PartitionOfKey(topic, key));
    if (found != query.cursor.end()) wanted.insert(*found);
  }
  if (query.uses_key_index && !wanted.empty()) query.cursor = std::move(wanted);
  return RetryKeyRead([&] {
    const auto current = request.broker.metadata().image()->FindTopic(topic.id);  // its leaders
    return ReadRecordPage(request, current != nullptr ? *current : topic, query);
  });
}

}  // namespace

Result<boost::json::object> RetryKeyRead(const std::function<Result<boost::json::object>()>& read) {
  constexpr std::chrono::milliseconds kRetryMax{1000}, kBackoff{50};
  const TimePoint deadline = Clock::System().Now() + kRetryMax;
  for (Backoff backoff(kBackoff, kBackoff);;) {
    auto result = read();
    if (result || result.error().code != Errc::kWouldBlock || !backoff.Sleep(deadline))
      return result;
  }
}

Result<boost::json::object> ReadRecordPage(const ConsoleRequest& request, const TopicImage& topic,
                                           RecordQuery query) {
  if (!query.options.decoder)
    query.options.decoder = MakeRecordDecoder(request, topic.name, query.options.render);
  return RecordPageReader(request, topic, std::move(query)).Read();
}

Result<boost::json::object> ReadTopicRecords(const ConsoleRequest& request,
                                             const TopicImage& topic) {
  HttpParameters parameters = request.http.target.query;
  if (request.http.method == "POST") {
    GNEISS_ASSIGN_OR_RETURN(auto body, ParseBody(request.http.body, {"cursor", "partition"}));
    for (const auto& field : body) {
      GNEISS_ASSIGN_OR_RETURN(const auto text, JsonString(field.value(), field.key()));
      if (text) parameters[field.key()] = *text;
    }
  }
  GNEISS_ASSIGN_OR_RETURN(RecordQuery query, ParseRecordQuery(parameters, topic.partitions.size()));
  query.uses_key_index = query.uses_key_index && parameters.contains("key") &&
                         HasKeyIndex(*request.broker.metadata().image(), topic.name);
  query.is_history = query.uses_key_index && query.options.isolation == Isolation::kCommitted &&
                     ReadEventConfig(*request.broker.metadata().image(), topic.name).has_conditions;
  if (parameters.contains("key")) {
    GNEISS_ASSIGN_OR_RETURN(KeyEncodings key, KeyEncodings::Parse(request, parameters.at("key")));
    key.AddVersionsOfSubject(topic);
    if (query.uses_key_index) key.AddSchemasInUse(topic);
    query.uses_key_index = query.uses_key_index && key.is_complete();
    query.options.filter.key = key.forms();
  }
  if (query.is_history) return ReadKeyHistory(request, topic, std::move(query));
  return ReadRecordPage(request, topic, std::move(query));
}

}  // namespace gneiss::server::console
