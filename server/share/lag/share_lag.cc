// SPDX-License-Identifier: Apache-2.0
#include "server/share/lag/share_lag.h"

#include <atomic>
#include <cstddef>
#include <map>
#include <memory>
#include <utility>

#include "engine/api/partition_log.h"
#include "protocol/messages/list_offsets.h"
#include "server/base/error_mapping.h"
#include "server/cluster/member/peer_calls.h"
#include "server/metadata/metadata_source.h"
#include "server/replica/partitions/partition_table.h"

namespace gneiss::server {
namespace {

// One call of ReadShareLags. Threads: each leader's response touches only its own elements.
class ShareLagQuery : public std::enable_shared_from_this<ShareLagQuery> {
 public:
  using Done = std::move_only_function<void(std::vector<ShareLag>)>;

  ShareLagQuery(const ShareLagSources& sources, std::vector<SharePartitionKey> keys, Done done)
      : sources_(sources), keys_(std::move(keys)), lags_(keys_.size()), done_(std::move(done)) {}

  void Start() {
    std::vector<ShareStateRequest> requests;
    requests.reserve(keys_.size());
    for (const SharePartitionKey& key : keys_) {
      requests.push_back({.operation = ShareStateOperation::kReadSummary, .key = key});
    }
    sources_.persister.SubmitAll(std::move(requests),
                                 std::bind_front(&ShareLagQuery::OnSummaries, shared_from_this()));
  }

 private:
  using Indexes = std::map<TopicPartition, std::vector<std::size_t>>;  // into keys_
  using Response = protocol::ListOffsetsResponse;
  static constexpr std::int32_t kConsumerReplicaId = -1;
  static constexpr std::int64_t kLatestTimestamp = -1;

  void OnSummaries(std::vector<ShareStateResult> summaries) {
    summaries_ = std::move(summaries);
    for (std::size_t i = 0; i < keys_.size(); ++i) {
      const auto& [error, message, state] = summaries_[i];
      lags_[i] = {error, message, state.start_offset, state.leader_epoch};
      const bool is_stored = state.start_offset >= 0 && state.delivery_complete_count >= 0;
      if (error == ErrorCode::kNone && is_stored) FindLeader(i);
    }
    remaining_ = remote_.size() + 1;
    for (const auto& [leader, indexes] : remote_) AskLeader(leader, indexes);
    FinishOne();
  }

  void FindLeader(std::size_t i) {
    const PartitionId id = keys_[i].partition;
    const auto index = static_cast<std::size_t>(id.value());
    const auto topic = sources_.metadata.image()->FindTopic(keys_[i].topic_id);
    if (topic == nullptr || index >= topic->partitions.size()) return;
    if (const PartitionPtr local = sources_.partitions.Find(topic->name, id)) {
      return SetLag(i, local->log->offsets().high_watermark.value());
    }
    lags_[i].error = ErrorCode::kLeaderNotAvailable;  // until the leader responds
    const BrokerId leader = topic->partitions[index].leader;
    if (sources_.peers != nullptr && leader.value() >= 0) {
      remote_[leader][{topic->name, id}].push_back(i);
    }
  }

  void AskLeader(BrokerId leader, const Indexes& indexes) {
    protocol::ListOffsetsRequest request;
    request.replica_id = kConsumerReplicaId;
    for (const auto& [tp, unused] : indexes) {
      if (request.topics.empty() || request.topics.back().name != tp.topic) {
        request.topics.emplace_back().name = tp.topic;
      }
      auto& partition = request.topics.back().partitions.emplace_back();
      partition.partition_index = tp.partition.value();
      partition.timestamp = kLatestTimestamp;
    }
    auto done = [self = shared_from_this(), &indexes](const Result<Response>& response) {
      if (response.has_value()) self->OnOffsets(indexes, *response);
      self->FinishOne();
    };
    sources_.peers->Send<Response>(leader, std::move(request), std::move(done));
  }

  void OnOffsets(const Indexes& indexes, const Response& response) {
    for (const auto& topic : response.topics) {
      for (const auto& partition : topic.partitions) {
        const auto asked = indexes.find({topic.name, PartitionId(partition.partition_index)});
        if (asked == indexes.end()) continue;
        for (const std::size_t i : asked->second) {
          lags_[i].error = protocol::ErrorCodeFromWire(partition.error_code);
          if (lags_[i].error == ErrorCode::kNone) SetLag(i, partition.offset);
        }
      }
    }
  }

  // An administrator may have set any start offset.
  void SetLag(std::size_t i, std::int64_t high_watermark) {
    const ShareState& state = summaries_[i].state;
    if (high_watermark < 0) return;
    const std::int64_t span = high_watermark - state.start_offset;
    lags_[i].lag = span < 0 ? span : span - state.delivery_complete_count;
  }

  void FinishOne() {
    if (--remaining_ == 0) done_(std::move(lags_));
  }

  const ShareLagSources sources_;
  const std::vector<SharePartitionKey> keys_;
  std::vector<ShareLag> lags_;
  Done done_;
  std::vector<ShareStateResult> summaries_;
  std::map<BrokerId, Indexes> remote_;
  std::atomic<std::size_t> remaining_ = 0;
};

}  // namespace

void ReadShareLags(const ShareLagSources& sources, std::vector<SharePartitionKey> keys,
                   std::move_only_function<void(std::vector<ShareLag>)> done) {
  std::make_shared<ShareLagQuery>(sources, std::move(keys), std::move(done))->Start();
}

}  // namespace gneiss::server
