// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include <boost/asio/awaitable.hpp>

#include "server/net/dispatch/known_brokers.h"
#include "server/net/dispatch/request_context.h"
#include "server/replica/partitions/partition_lookup.h"
#include "server/share/partition/acknowledgements.h"
#include "server/share/share_session_cache.h"

namespace gneiss::server {

struct ShareAcknowledgeResult {
  ErrorCode error = ErrorCode::kNone;
  std::optional<std::string> message{};
};
using ShareAcknowledgeResults = std::map<ShareTopicPartition, ShareAcknowledgeResult>;

// ShareRequest has the steps that ShareFetch and ShareAcknowledge have in common, in their order.
// Threads: the request's loop.
class ShareRequest {
 public:
  explicit ShareRequest(RequestContext& ctx);
  ShareRequest(const ShareRequest&) = delete;
  ShareRequest& operator=(const ShareRequest&) = delete;

  // Checks the feature, the ids and the group's ACL.
  ErrorCode Identify(const std::optional<std::string>& group,
                     const std::optional<std::string>& member);
  // Moves the acknowledgements out of a request's topics. Returns all partitions that they name.
  template <class Topic>
  std::vector<ShareTopicPartition> TakeAcknowledgements(std::vector<Topic>& topics);
  bool has_acknowledgements() const { return !acknowledgements_.empty(); }
  ErrorCode UpdateSession(ShareSessionUpdate update);
  // Returns when the acknowledgements are durable. The final epoch releases the remaining records.
  boost::asio::awaitable<ShareAcknowledgeResults> Acknowledge(bool renew_allowed);

  // Switches to the current metadata and ACLs. False: they have not changed.
  bool RefreshMetadata();
  bool MayReadGroup() const { return access_->MayGroup(AclOperation::kRead, key_.group); }
  PartitionLookup Find(const ShareTopicPartition& id) const {
    return finder_->Find(id.topic_id, id.partition);
  }
  const ShareSessionKey& key() const { return key_; }
  const std::vector<ShareTopicPartition>& session_partitions() const { return *partitions_; }
  std::int32_t LockTimeoutMs() const;

  // Appends a partition to a response. REQUIRES: calls are in the order of `id`.
  template <class Response>
  auto& AddPartition(Response& response, const ShareTopicPartition& id, ErrorCode error);

 private:
  RequestContext& ctx_;
  MetadataImagePtr image_;
  std::unique_ptr<const Access> access_;
  std::unique_ptr<const PartitionFinder> finder_;
  std::optional<KnownBrokers> brokers_;
  ShareSessionKey key_;
  std::map<ShareTopicPartition, std::vector<ShareAcknowledgement>> acknowledgements_;
  ShareSessionPartitions partitions_;
  bool is_final_ = false;
};

template <class Topic>
std::vector<ShareTopicPartition> ShareRequest::TakeAcknowledgements(std::vector<Topic>& topics) {
  std::vector<ShareTopicPartition> named;
  for (Topic& topic : topics) {
    for (auto& partition : topic.partitions) {
      named.push_back({topic.topic_id, PartitionId(partition.partition_index)});
      for (auto& batch : partition.acknowledgement_batches) {
        acknowledgements_[named.back()].push_back(
            {batch.first_offset, batch.last_offset, std::move(batch.acknowledge_types)});
      }
    }
  }
  return named;
}

template <class Response>
auto& ShareRequest::AddPartition(Response& response, const ShareTopicPartition& id,
                                 ErrorCode error) {
  auto& topics = response.responses;
  if (topics.empty() || topics.back().topic_id != id.topic_id) {
    topics.emplace_back().topic_id = id.topic_id;
  }
  auto& partition = topics.back().partitions.emplace_back();
  partition.partition_index = id.partition.value();
  partition.error_code = ToWire(error);
  if (error != ErrorCode::kNotLeaderOrFollower) return partition;
  const PartitionFinder::Leader leader = finder_->FindLeader(id.topic_id, id.partition);
  partition.current_leader = {leader.id.value(), leader.epoch.value()};
  if (!brokers_) brokers_.emplace(ctx_, *image_);
  AddNodeEndpoint(*brokers_, leader.id.value(), response.node_endpoints);
  return partition;
}

}  // namespace gneiss::server
