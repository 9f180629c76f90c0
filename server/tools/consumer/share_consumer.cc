// SPDX-License-Identifier: Apache-2.0
#include "server/tools/consumer/share_consumer.h"

#include <algorithm>
#include <deque>
#include <thread>
#include <utility>

#include "protocol/messages/share_acknowledge.h"
#include "protocol/messages/share_fetch.h"
#include "protocol/messages/share_group_heartbeat.h"
#include "server/base/fetch_epoch.h"
#include "server/tools/cluster.h"
#include "server/tools/text.h"

namespace gneiss::tools::consumer {
namespace {

using protocol::ErrorCode;
using protocol::ShareAcknowledgeRequest;
using protocol::ShareFetchResponse;
using std::chrono::milliseconds;
using std::chrono::steady_clock;

bool IsRetriableForShare(const Failure& failure) {
  using enum ErrorCode;
  if (failure.code() == kCorruptMessage) return false;  // the same records would be fetched again
  // The next heartbeat joins the group again.
  return IsRetriable(failure.code()) || failure.is_no_response() ||
         client::IsOneOf(failure.code(),
                         {kUnknownMemberId, kFencedMemberEpoch, kUnknownServerError});
}

// Runs `step`. Logs its failure, and returns false then.
bool WarnIfFails(const std::string& what, const std::function<void()>& step) {
  try {
    step();
    return true;
  } catch (const Failure& failure) {
    Log(LogLevel::kWarn, what + " failed: " + failure.message(),
        "org.apache.kafka.clients.consumer.KafkaShareConsumer");
    return false;
  }
}

// The records acquired from one partition, which are acknowledged in order.
struct AcquiredFetch {
  FetchReader reader;
  std::deque<ShareFetchResponse::AcquiredRecords> ranges;  // not yet acknowledged
  std::vector<ShareAcknowledgeRequest::AcknowledgementBatch> acknowledged{};

  // Without the records of the same batches that were not acquired. None at the end.
  std::vector<ConsumerRecord> Read() {
    while (true) {
      std::vector<ConsumerRecord> out = reader.Read();
      if (out.empty()) {
        AcknowledgeBelow(std::numeric_limits<std::int64_t>::max(), AcknowledgeType::kGap);
        return out;
      }
      for (ConsumerRecord& record : out) {
        const std::int64_t offset = record.offset.value();
        const auto range = std::ranges::lower_bound(
            ranges, offset, {}, &ShareFetchResponse::AcquiredRecords::last_offset);
        if (range != ranges.end() && range->first_offset <= offset)
          record.delivery_count = range->delivery_count;
      }
      std::erase_if(out, [](const ConsumerRecord& record) { return record.delivery_count == 0; });
      if (!out.empty()) return out;
    }
  }

  void AcknowledgeBelow(std::int64_t end, AcknowledgeType type) {
    const auto code = static_cast<std::int8_t>(type);
    while (!ranges.empty() && ranges.front().first_offset < end) {
      auto& range = ranges.front();
      const std::int64_t last = std::min(range.last_offset, end - 1);
      const bool continues = !acknowledged.empty() &&
                             acknowledged.back().last_offset + 1 == range.first_offset &&
                             acknowledged.back().acknowledge_types.front() == code;
      if (!continues) acknowledged.push_back({range.first_offset, last, {code}});
      acknowledged.back().last_offset = last;
      range.first_offset = last + 1;
      if (last == range.last_offset) ranges.pop_front();
    }
  }
};

class ShareConsumer final : public RecordSource {
 public:
  ShareConsumer(const ClientConfig& config, std::string topic, AcknowledgeType type)
      : config_(config),
        topic_(std::move(topic)),
        group_(config.String("group.id")),
        type_(type),
        cluster_(config) {
    cluster_.set_impatient();
  }

  ~ShareConsumer() override { Close(); }

  bool Close() override {
    SendAcknowledgements();
    for (const auto& [node, session] : sessions_) {
      if (session.epoch == server::kInitialFetchEpoch) continue;
      WarnIfFails("Closing a share session",
                  [&] { CallAcknowledge(node, server::kFinalFetchEpoch, {}); });
    }
    sessions_.clear();
    if (std::exchange(member_epoch_, 0) > 0) WarnIfFails("Leaving the group", [this] { Leave(); });
    return are_acknowledgements_stored_;
  }

  std::optional<std::string> WhyNotAtEnd() const override { return problem_; }

  std::span<const ConsumerRecord> Poll(milliseconds wait) override {
    if (ReadFetched()) return records_;
    SendAcknowledgements();
    if (const auto now = steady_clock::now(); now < retry_at_) {
      std::this_thread::sleep_until(std::min(retry_at_, now + wait));
      return {};
    }
    try {
      if (steady_clock::now() >= heartbeat_at_) Heartbeat();
      Fetch(wait);
      backoff_.Reset();
    } catch (const Failure& failure) {
      if (!IsRetriableForShare(failure)) throw;
      problem_ = failure.message();
      cluster_.ForgetLeaders();
      heartbeat_at_ = std::min(heartbeat_at_, steady_clock::now() + 2 * wait);
      if (!fetches_.empty()) backoff_.Reset();  // other partitions are served
      retry_at_ = steady_clock::now() + backoff_.Next();
    }
    ReadFetched();
    return records_;
  }

  void Reject(std::size_t index) override { rejected_.insert(index); }

  void Acknowledge(std::size_t count) override {
    for (std::size_t i = 0; i < count; ++i) {
      const std::int64_t offset = records_[i].offset.value();
      fetches_[reading_].AcknowledgeBelow(offset, AcknowledgeType::kGap);
      fetches_[reading_].AcknowledgeBelow(offset + 1,
                                          rejected_.contains(i) ? AcknowledgeType::kReject : type_);
    }
    rejected_.clear();
  }

 private:
  static constexpr std::int32_t kShareLeaveEpoch = -1;

  struct Session {
    std::set<std::int32_t> partitions;
    std::int32_t epoch = server::kInitialFetchEpoch;
  };

  bool ReadFetched() {
    for (; reading_ < fetches_.size(); ++reading_) {
      records_ = fetches_[reading_].Read();
      if (!records_.empty()) return true;
    }
    return false;
  }

  // It always names the topic, so the response always has the assignment.
  protocol::ShareGroupHeartbeatResponse CallHeartbeat(std::int32_t epoch) {
    protocol::ShareGroupHeartbeatRequest request;
    request.group_id = group_;
    request.member_id = member_id_;
    request.member_epoch = epoch;
    request.subscribed_topic_names = std::vector{topic_};
    return cluster_.Call<protocol::ShareGroupHeartbeatResponse>(request,
                                                                cluster_.CoordinatorOf({group_}));
  }

  // The timeout is short because the tool is exiting, and the session expires anyway.
  void Leave() {
    cluster_.Retry({.timeout = std::chrono::seconds(1)}, [this] {
      const auto response = CallHeartbeat(kShareLeaveEpoch);
      if (IsRetriable(client::FirstError(response)))
        Check(response.error_code, response.error_message);
    });
  }

  // Also refreshes the leaders.
  void Heartbeat() {
    if (member_epoch_ == 0 && config_.Bool("allow.auto.create.topics"))
      cluster_.CreateOnDemand(topic_);
    const protocol::MetadataResponse metadata = cluster_.Metadata(std::vector{topic_});
    const auto response = CallHeartbeat(member_epoch_);
    const ErrorCode code = protocol::ErrorCodeFromWire(response.error_code);
    if (code == ErrorCode::kUnknownMemberId || code == ErrorCode::kFencedMemberEpoch)
      member_epoch_ = 0;
    Check(response.error_code, response.error_message);
    member_epoch_ = response.member_epoch;
    heartbeat_at_ = steady_clock::now() + milliseconds(response.heartbeat_interval_ms);
    if (response.assignment) {
      assigned_.clear();
      for (const auto& topic : response.assignment->topic_partitions) {
        if (std::exchange(topic_id_, topic.topic_id) != topic.topic_id) sessions_.clear();
        assigned_.insert(topic.partitions.begin(), topic.partitions.end());
      }
    }
    UpdateSessions(metadata);
  }

  // A session whose partitions change is opened anew.
  void UpdateSessions(const protocol::MetadataResponse& metadata) {
    std::map<std::int32_t, Session> wanted;
    for (const auto& topic : metadata.topics) {
      for (const auto& partition : topic.partitions) {
        if (partition.leader_id >= 0 && assigned_.contains(partition.partition_index))
          wanted[partition.leader_id].partitions.insert(partition.partition_index);
      }
    }
    for (auto& [node, session] : wanted) {
      if (sessions_[node].partitions == session.partitions) session.epoch = sessions_[node].epoch;
    }
    sessions_ = std::move(wanted);
  }

  protocol::ShareFetchRequest MakeFetch(const Session& session, milliseconds wait) const {
    protocol::ShareFetchRequest request;
    request.group_id = group_;
    request.member_id = member_id_;
    request.share_session_epoch = session.epoch;
    request.max_wait_ms = static_cast<std::int32_t>(wait.count());
    request.min_bytes = config_.Int("fetch.min.bytes");
    request.max_bytes = config_.Int("fetch.max.bytes");
    request.max_records = config_.Int("max.poll.records");
    request.batch_size = request.max_records;
    if (LowerCase(config_.String("share.acquire.mode")) == "record_limit")
      request.share_acquire_mode = 1;
    if (session.epoch != server::kInitialFetchEpoch) return request;
    auto& topic = request.topics.emplace_back();
    topic.topic_id = topic_id_;
    for (const std::int32_t index : session.partitions)
      topic.partitions.emplace_back().partition_index = index;
    return request;
  }

  void Fetch(milliseconds wait) {
    if (sessions_.empty())
      return std::this_thread::sleep_until(std::min(heartbeat_at_, steady_clock::now() + wait));
    const auto after = sessions_.upper_bound(node_);
    auto& [node, session] = after == sessions_.end() ? *sessions_.begin() : *after;
    node_ = node;
    // An idle leader must not delay a busy one.
    const bool all_idle = ++fetches_since_records_ > sessions_.size();
    const auto request = MakeFetch(session, all_idle ? wait : milliseconds(0));
    session.epoch = server::kInitialFetchEpoch;  // if the request fails
    const auto response = cluster_.Call<ShareFetchResponse>(request, node);
    Check(response.error_code, response.error_message);
    session.epoch = server::NextFetchEpoch(request.share_session_epoch);
    for (const auto& topic : response.responses) {
      for (const auto& partition : topic.partitions) Keep(partition);
      for (const auto& partition : topic.partitions)
        Check(partition.error_code, partition.error_message);
    }
    std::size_t led = 0;
    for (const auto& [id, one] : sessions_) {
      if (one.epoch != server::kInitialFetchEpoch) led += one.partitions.size();
    }
    problem_ = "not all assigned partitions were fetched";
    if (led == assigned_.size()) problem_.reset();
  }

  void Keep(const ShareFetchResponse::PartitionData& data) {
    if (data.acquired_records.empty()) return;
    fetches_since_records_ = 0;
    FetchReader reader(
        {.partition = {topic_, PartitionId(data.partition_index)},
         .batches = data.records.Contiguous()},
        {config_.Bool("check.crcs"), static_cast<std::size_t>(config_.Int("max.poll.records"))});
    fetches_.push_back(
        {std::move(reader), {data.acquired_records.begin(), data.acquired_records.end()}});
    std::ranges::sort(fetches_.back().ranges, {},
                      &ShareFetchResponse::AcquiredRecords::first_offset);
  }

  // After a failure the records are delivered again, and the next fetch finds out about the
  // session.
  void SendAcknowledgements() {
    std::vector<ShareAcknowledgeRequest::AcknowledgePartition> partitions;
    for (AcquiredFetch& fetch : fetches_) {
      if (fetch.acknowledged.empty()) continue;
      partitions.push_back(
          {fetch.reader.fetch().partition.partition.value(), std::move(fetch.acknowledged)});
    }
    fetches_.clear();
    reading_ = 0;
    if (partitions.empty()) return;
    std::int32_t& epoch = sessions_[node_].epoch;
    if (!WarnIfFails("Acknowledging records", [&] { CallAcknowledge(node_, epoch, partitions); }))
      are_acknowledgements_stored_ = false;
    epoch = server::NextFetchEpoch(epoch);
  }

  void CallAcknowledge(
      std::int32_t node, std::int32_t epoch,
      const std::vector<ShareAcknowledgeRequest::AcknowledgePartition>& partitions) {
    ShareAcknowledgeRequest request;
    request.group_id = group_;
    request.member_id = member_id_;
    request.share_session_epoch = epoch;
    if (!partitions.empty()) request.topics.push_back({topic_id_, partitions});
    const auto response = cluster_.Call<protocol::ShareAcknowledgeResponse>(request, node);
    Check(response.error_code, response.error_message);
    for (const auto& topic : response.responses) {
      for (const auto& partition : topic.partitions)
        Check(partition.error_code, partition.error_message);
    }
  }

  const ClientConfig config_;
  const std::string topic_;
  const std::string group_;
  const std::string member_id_ = Uuid::Random().ToString();
  const AcknowledgeType type_;
  Cluster cluster_;
  Backoff backoff_ = config_.RetryBackoff();  // not Retry: Poll has to return in time
  steady_clock::time_point retry_at_;

  std::int32_t member_epoch_ = 0;
  steady_clock::time_point heartbeat_at_;
  Uuid topic_id_;
  std::set<std::int32_t> assigned_;
  std::map<std::int32_t, Session> sessions_;  // by leader
  std::size_t fetches_since_records_ = 0;
  std::optional<std::string> problem_ = "the group has assigned no partitions yet";
  bool are_acknowledgements_stored_ = true;

  // The last ShareFetch response.
  std::int32_t node_ = -1;
  std::deque<AcquiredFetch> fetches_;
  std::size_t reading_ = 0;
  std::vector<ConsumerRecord> records_;
  std::set<std::size_t> rejected_;
};

}  // namespace

std::unique_ptr<RecordSource> MakeShareConsumer(const ClientConfig& config, std::string topic,
                                                AcknowledgeType type) {
  return std::make_unique<ShareConsumer>(config, std::move(topic), type);
}

}  // namespace gneiss::tools::consumer
