// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string>
#include <unordered_map>
#include <unordered_set>
#include <vector>

#include "protocol/base/clock.h"
#include "protocol/base/mutex.h"

namespace gneiss::server {

class MetadataImage;

// DeletedNames knows the topics that were deleted a moment ago. Who has deleted one looks whether
// it is gone, and some clients do so by a request that has missing topics created. Threads: any.
class DeletedNames {
 public:
  explicit DeletedNames(const Clock& clock) : clock_(clock) {}

  // To be called with every change of the metadata.
  void Follow(const MetadataImage& before, const MetadataImage& after) EXCLUDES(mutex_);

  // Those of `names` that were deleted a moment ago. Each deletion is told once.
  std::unordered_set<std::string> Take(const std::vector<std::string>& names) EXCLUDES(mutex_);

  // Removes the names whose topic an undo has just deleted, in order to create it itself.
  void RemoveReserved(std::vector<std::string>& names) EXCLUDES(mutex_);

 private:
  const Clock& clock_;
  Mutex mutex_;
  std::unordered_map<std::string, TimePoint> deleted_ GUARDED_BY(mutex_);   // and when
  std::unordered_map<std::string, TimePoint> reserved_ GUARDED_BY(mutex_);  // and until when
};

}  // namespace gneiss::server
