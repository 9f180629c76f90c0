// SPDX-License-Identifier: Apache-2.0
#include "server/tools/producer/producer.h"

#include <algorithm>
#include <utility>

#include "protocol/messages/init_producer_id.h"
#include "server/tools/stop_signal.h"

namespace gneiss::tools::producer {
namespace {

constexpr Milliseconds kExpiryInterval{100};
// How long a Send may block once a stop signal has come.
constexpr Milliseconds kStopGracePeriod{1'000};
// Each leader costs a thread.
constexpr std::size_t kLeadersMax = 1'000;

// Any other metadata error may pass, such as too few brokers to create the topic.
bool FailsSendAtOnce(const Failure& failure) {
  using enum protocol::ErrorCode;
  return IsAuthenticationFailure(failure) || failure.code() == kNone ||
         failure.code() == kTopicAuthorizationFailed || failure.code() == kInvalidTopicException;
}

std::int32_t SizeOrNull(std::optional<std::string_view> bytes) {
  return bytes ? static_cast<std::int32_t>(bytes->size()) : -1;
}

std::optional<Failure> CheckRecordSize(const ProducerConfig& config, std::size_t size) {
  if (size <= std::min(config.max_request_size, config.buffer_memory)) return std::nullopt;
  const bool by_request = size > config.max_request_size;
  return KafkaError(
      "RecordTooLargeException",
      "The message is " + std::to_string(size) + " bytes when serialized which is larger than " +
          std::to_string(by_request ? config.max_request_size : config.buffer_memory) +
          ", which is the value of the " + (by_request ? "max.request.size" : "buffer.memory") +
          " configuration.");
}

}  // namespace

Producer::Producer(const ClientConfig& config, std::string topic, Callback callback)
    : partitioner_(config), state_(config, std::move(topic), std::move(callback)) {
  state_.metadata_worker.Start([this] { RunMetadataUpdates(); });
}

Producer::~Producer() { state_.metadata_worker.Stop(); }

void Producer::Send(records::NewRecord record) {
  const SentRecord sent{next_index_++, Now(), SizeOrNull(record.key), SizeOrNull(record.value)};
  const std::optional<std::size_t> partition = Admit(record, sent);
  if (!partition) return;
  if (transactions_) transactions_->AddPartition(state_.topic, *partition);
  record.timestamp = Clock::System().WallMs();
  const TimePoint now = Now();
  const MutexLock lock(state_.mutex);
  const auto appended = state_.accumulator.Append(*partition, record, sent, now);
  partitioner_.OnAppended(appended.bytes);
  if (!appended.wake_sender) return;
  const auto sender = senders_.find(state_.accumulator.LeaderOf(*partition));
  if (sender != senders_.end()) sender->second.Wake();
}

std::optional<std::size_t> Producer::Admit(const records::NewRecord& record,
                                           const SentRecord& sent) {
  const std::size_t size = SizeUpperBound(record);
  const MutexLock lock(state_.mutex);
  std::optional<Failure> failure = AwaitMetadata(sent.sent_at);
  if (!failure) failure = CheckRecordSize(state_.config, size);
  if (!failure) {
    ThrowIfFailed();
    const std::size_t partition = partitioner_.Choose(record.key, state_.accumulator);
    failure = AwaitMemory(size, sent.sent_at);
    if (!failure) return partition;
  }
  state_.accumulator.Reject(sent, *failure);
  return std::nullopt;
}

std::optional<Failure> Producer::AwaitMetadata(TimePoint since) {
  topic_wanted_ = true;
  while (state_.accumulator.partition_count() == 0) {
    state_.RequestMetadata();
    if (metadata_error_ && FailsSendAtOnce(*metadata_error_)) return metadata_error_;
    if (Block(since)) continue;
    return TimedOut("Topic " + state_.topic + " not present in metadata after " +
                    std::to_string(state_.config.max_block.count()) + " ms.");
  }
  return std::nullopt;
}

std::optional<Failure> Producer::AwaitMemory(std::size_t size, TimePoint since) {
  if (state_.accumulator.HasMemoryFor(size)) return std::nullopt;
  state_.accumulator.set_flushing(true);
  WakeSenders();
  while (!state_.accumulator.HasMemoryFor(size) && Block(since)) {
  }
  state_.accumulator.set_flushing(false);
  if (state_.accumulator.HasMemoryFor(size)) return std::nullopt;
  return Failure("org.apache.kafka.clients.producer.BufferExhaustedException",
                 "Failed to allocate " + std::to_string(size) +
                     " bytes within the configured max blocking time " +
                     std::to_string(state_.config.max_block.count()) + " ms.");
}

bool Producer::Block(TimePoint since) {
  const auto waited = std::chrono::duration_cast<Milliseconds>(Now() - since);
  if (waited >= kStopGracePeriod && StopSignalReceived() != 0) {
    throw Failure("org.apache.kafka.common.KafkaException",
                  "Producer closed while send in progress");
  }
  if (waited >= state_.config.max_block) return false;
  AwaitProgress(std::min(state_.config.max_block - waited, kExpiryInterval));
  return true;
}

// Expires batches too, since the metadata thread may be waiting for a broker.
void Producer::AwaitProgress(Milliseconds timeout) {
  if (!state_.progress.WaitFor(state_.mutex, timeout)) state_.accumulator.Expire(Now());
}

void Producer::ThrowIfFailed() {
  if (state_.config.transactional_id && !transactions_) {
    throw Failure("java.lang.IllegalStateException",
                  "transactional.id is set, but this tool does not call initTransactions");
  }
  if (const std::optional<Failure>& cause = state_.accumulator.fatal_error()) {
    throw Failure("org.apache.kafka.common.KafkaException",
                  "Cannot execute transactional method because we are in an error state")
        .CausedBy(*cause);
  }
}

void Producer::WakeSenders() {
  for (auto& [broker, sender] : senders_) sender.Wake();
}

void Producer::Flush() {
  const MutexLock lock(state_.mutex);
  state_.accumulator.set_flushing(true);
  WakeSenders();
  while (!state_.accumulator.empty()) AwaitProgress(kExpiryInterval);
  state_.accumulator.set_flushing(false);
}

void Producer::InitTransactions(const ClientConfig& config) {
  transactions_.emplace(config);
  const MutexLock lock(state_.mutex);
  state_.accumulator.SetProducerId(transactions_->initial_sequence());
}

void Producer::CommitTransaction() {
  Flush();
  {
    const MutexLock lock(state_.mutex);
    ThrowIfFailed();
  }
  transactions_->Commit();
}

ProducerTotals Producer::totals() {
  const MutexLock lock(state_.mutex);
  return state_.accumulator.totals();
}

void Producer::RunMetadataUpdates() {
  MetadataClient client(state_.connector);
  std::int64_t failures = 0;
  do {
    failures = Update(client) ? 0 : failures + 1;
  } while (AwaitUpdate(std::max(state_.config.Backoff(failures), kReconnectBackoffMin)));
}

bool Producer::AwaitUpdate(Milliseconds backoff) {
  const TimePoint since = Now();
  for (TimePoint wake_at; state_.metadata_worker.Wait(wake_at);) {
    const MutexLock lock(state_.mutex);
    const TimePoint now = Now();
    state_.accumulator.Expire(now);
    const bool due = state_.metadata_stale || now - since >= state_.config.metadata_max_age ||
                     state_.accumulator.HasBatchesFor(kNoLeader) || NeedsProducerId();
    if ((due && now - since >= backoff) || topic_wanted_ != topic_requested_) return true;
    wake_at = now + std::min(backoff, kExpiryInterval);
  }
  return false;
}

bool Producer::NeedsProducerId() const {
  return !state_.config.transactional_id && state_.accumulator.partition_count() > 0 &&
         state_.accumulator.NeedsProducerId();
}

bool Producer::Update(MetadataClient& client) {
  Status updated;
  std::optional<Failure> refusal;
  try {
    updated = UpdateMetadata(client);
    if (updated) updated = UpdateProducerId(client);
  } catch (const Failure& failure) {
    refusal = failure;
    updated = Fail(Errc::kInvalidArgument, failure.ToString());
    client.Disconnect();
  }
  const MutexLock lock(state_.mutex);
  if (refusal) metadata_error_ = refusal;
  if (!updated) {
    state_.config.Warn(updated.error().detail);
    state_.metadata_stale = true;
  }
  WakeSenders();
  state_.progress.NotifyAll();
  return updated && !metadata_error_;
}

Status Producer::UpdateMetadata(MetadataClient& client) {
  std::vector<std::string> topics;
  {
    const MutexLock lock(state_.mutex);
    state_.metadata_stale = false;
    topic_requested_ = topic_wanted_;
  }
  if (topic_requested_) topics.push_back(state_.topic);
  GNEISS_ASSIGN_OR_RETURN(
      const auto response,
      client.Fetch({.topics = topics, .allow_auto_topic_creation = true}, state_.ConnectTimeout()));
  const MutexLock lock(state_.mutex);
  metadata_error_.reset();
  for (const auto& broker : response.brokers) {
    if (broker.node_id >= 0) state_.brokers[broker.node_id] = {broker.host, broker.port};
  }
  for (const auto& topic : client::ReadTopics(response)) {
    if (topic->name == state_.topic) UpdateLeaders(topic);
  }
  state_.progress.NotifyAll();
  return {};
}

void Producer::UpdateLeaders(const client::TopicPtr& topic) {
  if (topic->error != protocol::ErrorCode::kNone) {
    metadata_error_ = TopicFailure(state_.topic, ToWire(topic->error), std::nullopt);
    state_.config.Warn("Error while fetching metadata: {" + state_.topic + "=" +
                       std::string(protocol::ToString(metadata_error_->code())) + "}");
    if (!FailsSendAtOnce(*metadata_error_)) state_.accumulator.SetMetadata(topic);
    return;
  }
  for (const auto& [id, epoch] : topic->leaders) {
    const std::int32_t leader = id.value();
    if (!state_.brokers.contains(leader)) continue;
    if (senders_.size() == kLeadersMax && !senders_.contains(leader)) {
      throw IllegalArgument("The topic has more than " + std::to_string(kLeadersMax) + " leaders");
    }
    senders_.try_emplace(leader, state_, leader);
  }
  state_.accumulator.SetMetadata(topic);
  for (std::size_t index = 0; index < topic->leaders.size(); ++index) {
    const std::int32_t leader = state_.accumulator.LeaderOf(index);
    if (!state_.brokers.contains(leader)) state_.accumulator.OnNotLeader(index, leader);
  }
}

Status Producer::UpdateProducerId(MetadataClient& client) {
  {
    const MutexLock lock(state_.mutex);
    if (!NeedsProducerId()) return {};
  }
  GNEISS_ASSIGN_OR_RETURN(auto* const broker, client.AnyBroker(state_.ConnectTimeout()));
  protocol::InitProducerIdRequest request;
  request.transactional_id = std::nullopt;
  request.transaction_timeout_ms = INT32_MAX;
  const auto response =
      broker->Call<protocol::InitProducerIdResponse>(request, kInitProducerIdVersionMax);
  if (!response) {
    client.Disconnect();
    ThrowIfUnsupported(response.error());
    return std::unexpected(response.error());
  }
  const MutexLock lock(state_.mutex);
  if (response->error_code == 0) {
    state_.accumulator.SetProducerId(
        {ProducerId(response->producer_id), response->producer_epoch, 0});
  } else if (const Failure failure = Failure::Of(response->error_code);
             !IsRetriable(failure.code())) {
    state_.accumulator.SetFatalError(failure);
  }
  return {};
}

}  // namespace gneiss::tools::producer
