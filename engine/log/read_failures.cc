// SPDX-License-Identifier: Apache-2.0
#include "engine/log/read_failures.h"

#include <glog/logging.h>

#include <algorithm>

namespace gneiss::engine {
namespace {

// With more damage than this in one partition some of it is told of again.
constexpr std::size_t kFailuresKnownMax = 16;

}  // namespace

void ReadFailures::Report(const TopicPartition& tp, Offset offset, const Error& error) {
  if (error.code != Errc::kCorrupt && error.code != Errc::kStorage) return;
  if (!IsNew(offset, error.detail)) return;
  LOG(ERROR) << "records cannot be read partition=" << tp
             << (offset == kNoOffset ? "" : " offset=" + std::to_string(offset.value()))
             << " error=" << error.detail
             << " remedy=\"without another replica, stop the broker and run gneiss repair\"";
}

std::vector<Offset> ReadFailures::offsets() const {
  std::vector<Offset> offsets;
  const MutexLock lock(mutex_);
  for (const Failure& failure : known_) offsets.push_back(failure.offset);
  return offsets;
}

void ReadFailures::Forget(Offset offset) {
  const MutexLock lock(mutex_);
  std::erase_if(known_, [offset](const Failure& failure) { return failure.offset == offset; });
}

bool ReadFailures::IsNew(Offset offset, const std::string& detail) {
  MutexLock lock(mutex_);
  if (std::ranges::find(known_, detail, &Failure::detail) != known_.end()) return false;
  if (known_.size() == kFailuresKnownMax) known_.erase(known_.begin());
  known_.push_back({offset, detail});
  return true;
}

}  // namespace gneiss::engine
