// SPDX-License-Identifier: Apache-2.0
#include "server/coordinator/transaction/connection_fences.h"

#include <algorithm>
#include <functional>
#include <utility>

namespace gneiss::server {
namespace {

// Longer than TCP retransmits a segment.
constexpr std::chrono::minutes kGenerationTime{30};
constexpr std::size_t kPoolSizeMax = 32;
constexpr std::size_t kGenerationFencesMax = 50'000;

}  // namespace

bool ConnectionFences::Admit(const Request& request, TimePoint now) {
  const MutexLock lock(mutex_);
  Fence& fence = FenceOf(request, now);
  // The coordinator refuses an older epoch by itself.
  if (request.producer.id == fence.producer.id && request.producer.epoch < fence.producer.epoch)
    return true;
  if (request.producer != fence.producer) fence = {request.producer, request.coordinator_epoch};
  // Leaving and returning takes two epochs.
  const LeaderEpoch last = std::exchange(fence.coordinator_epoch, request.coordinator_epoch);
  if (request.coordinator_epoch.value() > last.value() + 1)
    fence = {request.producer, request.coordinator_epoch, request.newest_connection};
  if (request.connection <= fence.up_to &&
      std::ranges::count(fence.except, request.connection) == 0) {
    if (fence.except.size() >= kPoolSizeMax) fence.except.erase(fence.except.begin());
    fence.except.push_back(request.connection);
    return false;
  }
  if (request.kind != Kind::kAdd) {
    fence.up_to = request.newest_connection;
    fence.except = {request.connection};
  }
  return true;
}

ConnectionFences::Fence& ConnectionFences::FenceOf(const Request& request, TimePoint now) {
  if (recent_.size() >= kGenerationFencesMax || now - recent_since_ >= kGenerationTime) {
    earlier_ = std::exchange(recent_, {});
    recent_since_ = now;
  }
  const std::size_t key = std::hash<std::string_view>()(request.transactional_id) +
                          (request.kind == Kind::kOffsets ? 1 : 0);
  recent_.insert(earlier_.extract(key));
  return recent_.try_emplace(key, request.producer, request.coordinator_epoch).first->second;
}

}  // namespace gneiss::server
