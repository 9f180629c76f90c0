// SPDX-License-Identifier: Apache-2.0
#include "server/handlers/common/share_request.h"

#include <atomic>

#include "engine/api/commit_burst.h"
#include "server/handlers/common/group_version.h"
#include "server/net/dispatch/access_of.h"
#include "server/net/dispatch/broker.h"
#include "server/net/dispatch/request_wakeup.h"
#include "server/share/share_partition_manager.h"

namespace gneiss::server {
namespace {

constexpr std::size_t kShareMemberIdBytesMax = 36;  // a UUID as text

// Each callback writes only its own result. They may outlive the request.
struct PendingAcknowledgements {
  ShareAcknowledgeResults results;
  std::atomic<std::size_t> remaining = 1;  // one for the request, while it submits
  std::shared_ptr<RequestWakeup> wakeup = std::make_shared<RequestWakeup>();
};

SharePartitionLeader::AcknowledgeDone CompletionOf(
    const std::shared_ptr<PendingAcknowledgements>& pending, ShareAcknowledgeResult& result) {
  ++pending->remaining;
  return [pending, &result](ErrorCode error, std::string_view message) {
    result.error = error;
    if (!message.empty()) result.message.emplace(message);
    if (--pending->remaining == 0) pending->wakeup->Notify();
  };
}

}  // namespace

ShareRequest::ShareRequest(RequestContext& ctx) : ctx_(ctx) { RefreshMetadata(); }

bool ShareRequest::RefreshMetadata() {
  const Broker& broker = ctx_.broker();
  MetadataImagePtr image = broker.metadata().image();
  if (image == image_) return false;
  image_ = std::move(image);
  access_ = std::make_unique<const Access>(AccessOf(ctx_));
  finder_ = std::make_unique<const PartitionFinder>(
      broker.partitions(), image_, broker.config().node_id, *access_, AclOperation::kRead);
  return true;
}

ErrorCode ShareRequest::Identify(const std::optional<std::string>& group,
                                 const std::optional<std::string>& member) {
  if (!HasShareGroups(ctx_)) return ErrorCode::kUnsupportedVersion;
  if (!group) return ErrorCode::kInvalidRequest;
  key_ = {.group = *group, .member = member.value_or("")};
  if (!MayReadGroup()) return ErrorCode::kGroupAuthorizationFailed;
  const bool is_valid = !key_.member.empty() && key_.member.size() <= kShareMemberIdBytesMax;
  return is_valid ? ErrorCode::kNone : ErrorCode::kInvalidRequest;
}

ErrorCode ShareRequest::UpdateSession(ShareSessionUpdate update) {
  is_final_ = update.epoch == kFinalShareEpoch;
  update.connection = ctx_.connection_lifetime();
  auto partitions = ctx_.broker().share_partitions().UpdateSession(key_, std::move(update));
  if (!partitions) return partitions.error();
  partitions_ = std::move(*partitions);
  return ErrorCode::kNone;
}

boost::asio::awaitable<ShareAcknowledgeResults> ShareRequest::Acknowledge(bool renew_allowed) {
  SharePartitionManager& manager = ctx_.broker().share_partitions();
  const auto pending = std::make_shared<PendingAcknowledgements>();
  {
    // The state writes of all partitions join one group commit.
    const engine::CommitBurst burst;
    for (const auto& [id, batches] : acknowledgements_) {
      ShareAcknowledgeResult& result = pending->results[id];
      result.error = Find(id).error;
      if (result.error != ErrorCode::kNone) continue;
      if (const SharePartitionLeaderPtr leader = manager.Find(key_.group, id)) {
        leader->Acknowledge(key_.member, batches, renew_allowed, CompletionOf(pending, result));
      } else {
        result = {ErrorCode::kUnknownTopicOrPartition, "No record of the partition is acquired."};
      }
    }
    if (is_final_) manager.CloseSession(key_, partitions_);
  }
  if (--pending->remaining > 0) {
    // The persister has a timeout, so only a closed connection ends this wait early.
    const bool is_complete = co_await pending->wakeup->Wait(ctx_, TimePoint::max());
    if (!is_complete) {
      ShareAcknowledgeResults unknown;
      for (const auto& [id, batches] : acknowledgements_) {
        unknown[id].error = ErrorCode::kRequestTimedOut;
      }
      co_return unknown;
    }
  }
  co_return std::move(pending->results);
}

std::int32_t ShareRequest::LockTimeoutMs() const {
  const SharePartitionConfig config = ctx_.broker().share_partitions().ConfigOf(key_.group);
  return static_cast<std::int32_t>(config.lock_duration.count());
}

}  // namespace gneiss::server
