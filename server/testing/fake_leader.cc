// SPDX-License-Identifier: Apache-2.0
#include "server/testing/fake_leader.h"

#include <utility>

#include "engine/api/shipped_batches.h"
#include "protocol/base/clock.h"
#include "protocol/records/record_batch.h"

namespace gneiss::server::testing {
namespace {

constexpr std::int64_t kLatest = -1;

}  // namespace

FakeLeader::FakeLeader(std::string topic, const Uuid& topic_id, int partitions)
    : topic_(std::move(topic)), topic_id_(topic_id) {
  for (int i = 0; i < partitions; ++i) {
    logs_.push_back(
        std::make_shared<MemoryPartitionLog>(TopicPartition{topic_, PartitionId(i)}, topic_id));
    (void)logs_.back()->BecomeLeader(LeaderEpoch(1));
  }
  node_.On<Request, Response>(
      [this](const Request& request, std::int16_t) { return Fetch(request); });
  node_.On<protocol::ListOffsetsRequest, protocol::ListOffsetsResponse>(
      [this](const protocol::ListOffsetsRequest& request, std::int16_t) {
        return ListOffsets(request);
      });
}

void FakeLeader::Ship(std::function<bool(ShippedResponse&)> change) {
  node_.On<ShippedRequest, ShippedResponse>(
      [this, change = std::move(change)](const ShippedRequest& request, std::int16_t) {
        std::optional<ShippedResponse> response = FetchWriteBatches(request);
        if (response && !change(*response)) response.reset();
        return response;
      });
}

// The same as a Fetch that names everything.
std::optional<FakeLeader::ShippedResponse> FakeLeader::FetchWriteBatches(
    const ShippedRequest& request) {
  Request plain;
  plain.replica_state = {request.replica_id, request.replica_epoch};
  plain.session_id = request.session_id;
  plain.session_epoch = request.session_epoch;
  for (const ShippedRequest::WantedPartition& wanted : request.partitions) {
    auto& partition = plain.topics.emplace_back().partitions.emplace_back();
    partition.partition = wanted.partition;
    partition.current_leader_epoch = wanted.leader_epoch;
    partition.fetch_offset = wanted.fetch_offset;
    partition.last_fetched_epoch = wanted.last_fetched_epoch;
  }
  for (const ShippedRequest::ForgottenPartition& forgotten : request.forgotten_partitions) {
    plain.forgotten_topics_data.emplace_back().partitions.push_back(forgotten.partition);
  }
  const MutexLock lock(mutex_);
  const std::int32_t id = SessionOf(request.session_id, request.session_epoch);
  TakeProgress(sessions_[id], request);
  TakeIn(sessions_[id], plain);
  const std::optional<Response> response = AwaitAnswer(id, request.max_wait_ms);
  if (!response) return std::nullopt;
  ShippedResponse shipped = Shipped(sessions_[id], *response);
  shipped.session_epoch = request.session_epoch;
  return shipped;
}

std::int32_t FakeLeader::SessionOf(std::int32_t id, std::int32_t epoch) {
  if (epoch > 0) return id;
  sessions_.erase(id);
  return ++last_session_;
}

void FakeLeader::TakeProgress(Session& session, const ShippedRequest& request) {
  for (auto& [index, wanted] : session.partitions) {
    if (request.answer_lost) wanted.told_high_watermark = -1;
    const Offset shipped_to = std::exchange(wanted.shipped_to, kNoOffset);
    if (request.answer_lost || shipped_to == kNoOffset) continue;
    wanted.partition.fetch_offset = shipped_to.value();
    wanted.partition.last_fetched_epoch = wanted.shipped_epoch.value();
  }
  for (const auto& partition : request.partitions) {
    session.slots[partition.partition] = partition.slot;
  }
}

FakeLeader::ShippedResponse FakeLeader::Shipped(Session& session, const Response& response) {
  ShippedResponse out;
  out.session_id = response.session_id;
  std::vector<engine::ShippedBatch> batches;
  for (const Response::PartitionData& data : response.responses.front().partitions) {
    auto& told = out.partitions.emplace_back();
    told.slot = session.slots[data.partition_index];
    told.error_code = data.error_code;
    told.high_watermark = data.high_watermark;
    told.log_start_offset = data.log_start_offset;
    told.diverging_epoch = {data.diverging_epoch.epoch, data.diverging_epoch.end_offset};
    if (!data.records) continue;
    const SharedBytes records = data.records->Contiguous();
    records::BatchScanner scanner(records.view());
    std::size_t at = 0;
    while (const auto batch = scanner.Next().value()) {
      const records::BatchHeader& header = batch->header();
      const std::size_t size = header.size_in_bytes();
      batches.push_back({told.slot, header.last_offset(), records.Slice(at, size)});
      at += size;
      Wanted& wanted = session.partitions[data.partition_index];
      wanted.shipped_to = header.next_offset();
      wanted.shipped_epoch = header.leader_epoch;
    }
  }
  for (const SharedBytes& piece : engine::PackShippedBatches(batches)) {
    out.write_batch.Append(piece);
  }
  return out;
}

void FakeLeader::Wake() {
  const MutexLock lock(mutex_);
  ++changes_;
  changed_.NotifyAll();
}

void FakeLeader::Stop() {
  {
    const MutexLock lock(mutex_);
    stopped_ = true;
    changed_.NotifyAll();
  }
  node_.Stop();
}

void FakeLeader::RefuseOnce(int partition, protocol::ErrorCode error) {
  const MutexLock lock(mutex_);
  refused_[partition] = error;
}

void FakeLeader::DamageOnce(int partition) {
  const MutexLock lock(mutex_);
  damaged_[partition] = true;
}

std::vector<std::string> FakeLeader::requests() const {
  const MutexLock lock(mutex_);
  return requests_;
}

protocol::FetchRequest FakeLeader::last_request() const {
  const MutexLock lock(mutex_);
  return last_request_;
}

void FakeLeader::AwaitWaiting() {
  const MutexLock lock(mutex_);
  while (waiting_ == 0) changed_.Wait(mutex_);
}

std::optional<FakeLeader::Response> FakeLeader::Fetch(const Request& request) {
  const MutexLock lock(mutex_);
  const std::int32_t id = SessionOf(request.session_id, request.session_epoch);
  TakeIn(sessions_[id], request);
  return AwaitAnswer(id, request.max_wait_ms);
}

std::optional<FakeLeader::Response> FakeLeader::AwaitAnswer(std::int32_t session,
                                                            std::int32_t max_wait_ms) {
  const TimePoint deadline = Clock::System().Now() + std::chrono::milliseconds(max_wait_ms);
  // A request on a new connection takes the session over from one that still waits.
  const int number = sessions_[session].requests;
  const auto is_last = [&]() REQUIRES(mutex_) {
    const auto found = sessions_.find(session);
    return !stopped_ && found != sessions_.end() && found->second.requests == number;
  };
  while (is_last()) {
    Response response = Answer(session);
    const auto left = deadline - Clock::System().Now();
    if (!response.responses.front().partitions.empty() || left.count() <= 0) return response;
    ++waiting_;
    changed_.NotifyAll();
    const std::uint64_t changes = changes_;
    while (changes == changes_ && is_last()) {
      if (!changed_.WaitFor(mutex_, left)) break;
    }
    --waiting_;
  }
  return std::nullopt;
}

void FakeLeader::TakeIn(Session& session, const Request& request) {
  last_request_ = request;
  ++session.requests;
  std::string text;
  for (const auto& topic : request.topics) {
    for (const auto& partition : topic.partitions) {
      text +=
          " " + std::to_string(partition.partition) + "@" + std::to_string(partition.fetch_offset);
      session.partitions[partition.partition] = {.partition = partition};
    }
  }
  for (const auto& topic : request.forgotten_topics_data) {
    for (const std::int32_t partition : topic.partitions) {
      text += " -" + std::to_string(partition);
      session.partitions.erase(partition);
    }
  }
  requests_.push_back(text.empty() ? text : text.substr(1));
  changed_.NotifyAll();
}

FakeLeader::Response FakeLeader::Answer(std::int32_t session) {
  Response response;
  response.session_id = session;
  auto& topic = response.responses.emplace_back();
  topic.topic_id = topic_id_;
  for (auto& [partition, wanted] : sessions_[session].partitions) {
    if (auto data = Read(wanted)) topic.partitions.push_back(std::move(*data));
  }
  return response;
}

// Nothing: there is no news.
std::optional<FakeLeader::Response::PartitionData> FakeLeader::Read(Wanted& wanted) {
  const std::int32_t index = wanted.partition.partition;
  const MemoryPartitionLog& log = this->log(static_cast<std::size_t>(index));
  const engine::LogOffsets own = log.offsets();
  const Offset from(wanted.partition.fetch_offset);
  const LeaderEpoch last_epoch(wanted.partition.last_fetched_epoch);
  Response::PartitionData data;
  data.partition_index = index;
  data.high_watermark = own.high_watermark.value();
  data.log_start_offset = own.log_start.value();
  if (const auto refused = refused_.find(index); refused != refused_.end()) {
    data.error_code = ToWire(refused->second);
    refused_.erase(refused);
    return data;
  }
  if (last_epoch != kNoLeaderEpoch && from >= own.log_start) {
    const engine::EpochEnd end = log.EndOffsetForEpoch(last_epoch);
    if (end.leader_epoch < last_epoch || end.end_offset < from) {
      data.diverging_epoch = {end.leader_epoch.value(), end.end_offset.value()};
      return data;
    }
  }
  const auto read = log.Read(from, {.bytes_max = 1000, .upper_bound = own.log_end});
  if (!read) {
    data.error_code = ToWire(protocol::ErrorCode::kOffsetOutOfRange);
    return data;
  }
  if (read->batches.empty() && wanted.told_high_watermark == data.high_watermark) {
    return std::nullopt;
  }
  wanted.told_high_watermark = data.high_watermark;
  std::string bytes;
  for (const SharedBytes& batch : read->batches) bytes += batch.text();
  if (!bytes.empty() && std::exchange(damaged_[index], false)) {
    bytes.back() = static_cast<char>(bytes.back() ^ 1);
  }
  data.records = wire::Records(SharedBytes::Own(std::move(bytes)));
  return data;
}

protocol::ListOffsetsResponse FakeLeader::ListOffsets(const protocol::ListOffsetsRequest& request) {
  protocol::ListOffsetsResponse response;
  for (const auto& topic : request.topics) {
    auto& answered = response.topics.emplace_back();
    answered.name = topic.name;
    for (const auto& wanted : topic.partitions) {
      const engine::LogOffsets own =
          log(static_cast<std::size_t>(wanted.partition_index)).offsets();
      auto& partition = answered.partitions.emplace_back();
      partition.partition_index = wanted.partition_index;
      partition.offset = (wanted.timestamp == kLatest ? own.log_end : own.log_start).value();
    }
  }
  return response;
}

}  // namespace gneiss::server::testing
