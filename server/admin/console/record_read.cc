// SPDX-License-Identifier: Apache-2.0
#include "server/admin/console/record_read.h"

#include <algorithm>
#include <map>
#include <utility>
#include <vector>

#include "protocol/messages/fetch.h"
#include "protocol/messages/list_offsets.h"
#include "server/admin/console/json_api.h"
#include "server/admin/console/record_decoder.h"
#include "server/admin/console/record_query.h"

namespace gneiss::server::console {
namespace {

// The state of one request. A partition that fails does not stop the others.
class RecordPageReader {
 public:
  RecordPageReader(const ConsoleRequest& request, const TopicImage& topic, RecordQuery query)
      : request_(request), topic_(topic), query_(std::move(query)) {
    for (const auto& [index, start] : query_.cursor) partitions_.push_back({.index = index});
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
    if (result.records.empty() && std::ranges::all_of(partitions_, has_failed)) {
      return Fail(Errc::kInternal, *partitions_.front().error);
    }
    if (remaining > 0 && Remaining() == remaining)
      throttle_ms_ = std::max(throttle_ms_, kBackoffMs);
    return ToJson(std::move(result));
  }

 private:
  using Partitions = std::vector<ScanPartition*>;
  static constexpr std::int32_t kBackoffMs = 250;
  static constexpr std::int32_t kListOffsetsTimeoutMs = 1000;
  static constexpr std::int64_t kLogEndQuery = -1;
  static constexpr std::int64_t kLogStartQuery = -2;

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
    }
    return {};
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
    GNEISS_RETURN_IF_ERROR(List(leader, led, kLogStartQuery, &ScanPartition::log_start_offset));
    GNEISS_RETURN_IF_ERROR(List(leader, led, kLogEndQuery, &ScanPartition::last_stable_offset));
    GNEISS_RETURN_IF_ERROR(List(leader, led, kLogEndQuery, &ScanPartition::high_watermark));
    return List(leader, led, std::nullopt, &ScanPartition::position);
  }

  // Sets `field` of the partitions. Without `timestamp`, looks up those in the cursor.
  Status List(BrokerId leader, const Partitions& led, std::optional<std::int64_t> timestamp,
              std::int64_t ScanPartition::* field) const {
    protocol::ListOffsetsRequest request;
    request.replica_id = -1;
    request.timeout_ms = kListOffsetsTimeoutMs;
    if (field == &ScanPartition::last_stable_offset) {
      request.isolation_level = std::to_underlying(Isolation::kCommitted);
    }
    auto& wanted = request.topics.emplace_back();
    wanted.name = topic_.name;
    for (const ScanPartition* partition : led) {
      const StartPosition start = query_.cursor.at(partition->index);
      if (!timestamp && !start.is_timestamp) continue;
      wanted.partitions.emplace_back().partition_index = partition->index;
      wanted.partitions.back().timestamp = timestamp.value_or(start.value);
    }
    if (wanted.partitions.empty()) return {};
    GNEISS_ASSIGN_OR_RETURN(
        const auto response,
        request_.kafka.CallBroker<protocol::ListOffsetsResponse>(leader, request));
    if (response.topics.empty()) return Fail(Errc::kMalformed, "empty ListOffsets response");
    for (const auto& listed : response.topics.front().partitions) {
      const auto found = std::ranges::find(led, listed.partition_index, &ScanPartition::index);
      if (found == led.end()) continue;
      (*found)->*field = listed.offset;
      const Status status = CheckErrorCode(listed.error_code, NameOf(listed.partition_index));
      if (!status) (*found)->error = status.error().detail;
    }
    return {};
  }

  Result<FetchedBatches> Fetch(std::int32_t index, std::int64_t offset, Isolation isolation) {
    protocol::FetchRequest request;
    request.isolation_level = std::to_underlying(isolation);
    auto& topic = request.topics.emplace_back();
    topic.topic = topic_.name;
    topic.topic_id = topic_.id;
    auto& wanted = topic.partitions.emplace_back();
    wanted.partition = index;
    wanted.fetch_offset = offset;
    wanted.partition_max_bytes = kScanFetchBytes;
    auto response = request_.kafka.CallBroker<protocol::FetchResponse>(LeaderOf(index), request);
    FetchedBatches fetched;
    if (!response && response.error().code == Errc::kResourceExhausted) return fetched;
    if (!response) return std::unexpected(response.error());
    GNEISS_RETURN_IF_ERROR(CheckErrorCode(response->error_code, NameOf(index)));
    throttle_ms_ = std::max(throttle_ms_, response->throttle_time_ms);
    if (response->responses.empty() || response->responses[0].partitions.empty()) return fetched;
    const auto& data = response->responses[0].partitions[0];
    // Retention has overtaken the scan. The next request starts at the new log start offset.
    if (data.error_code == ToWire(protocol::ErrorCode::kOffsetOutOfRange)) return fetched;
    GNEISS_RETURN_IF_ERROR(CheckErrorCode(data.error_code, NameOf(index)));
    if (data.records) fetched.bytes = data.records->Contiguous();
    if (!data.aborted_transactions) return fetched;
    for (const auto& aborted : *data.aborted_transactions) {
      fetched.aborted_transactions.emplace(aborted.first_offset, aborted.producer_id);
    }
    return fetched;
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
      if (is_resolved) next[one.index] = {.value = one.position};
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
            {"cursor", FormatCursor(next)},
            {"follow_cursor", FormatCursor(ends)},
            {"done", Remaining() == 0},
            {"scanned", result.scanned},
            {"remaining", Remaining()},
            {"throttle_time_ms", throttle_ms_}};
  }

  const ConsoleRequest& request_;
  const TopicImage& topic_;
  const RecordQuery query_;
  std::vector<ScanPartition> partitions_;
  std::int32_t throttle_ms_ = 0;
};

}  // namespace

Result<boost::json::object> ReadRecordPage(const ConsoleRequest& request, const TopicImage& topic,
                                           RecordQuery query) {
  if (query.options.render.format == RenderOptions::Format::kAuto)
    query.options.decoder = MakeRecordDecoder(request, topic.name);
  return RecordPageReader(request, topic, std::move(query)).Read();
}

Result<boost::json::object> ReadTopicRecords(const ConsoleRequest& request,
                                             const TopicImage& topic) {
  GNEISS_ASSIGN_OR_RETURN(RecordQuery query,
                          ParseRecordQuery(request.http.target.query, topic.partitions.size()));
  return ReadRecordPage(request, topic, std::move(query));
}

}  // namespace gneiss::server::console
