// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <chrono>
#include <functional>
#include <set>

#include "engine/tier/bucket_owner.h"
#include "protocol/base/clock.h"

namespace gneiss::engine::tier {

// CatalogWriter copies the metadata to the catalog, and purges the objects of deleted topics and of
// earlier tier epochs. Without a change it makes no request. Blocks. Threads: one at a time.
class CatalogWriter {
 public:
  using DeleteDelay =
      std::function<std::chrono::milliseconds(const RemoteTopicId&, const CatalogTopic&)>;
  CatalogWriter(ObjectStore& store, BucketOwner& owner, DeleteDelay delete_delay)
      : store_(store), owner_(owner), delete_delay_(std::move(delete_delay)) {}

  // kWouldBlock: the catalog has newer metadata.
  Status Publish(const CatalogUpdate& update, TimestampMs now);
  // Works for some seconds at most. A later Publish forgets the topics that were found empty.
  Status Purge(const Clock& clock);
  // The next Publish reads the catalog and its copy, and repairs them.
  void Invalidate() { is_current_ = false; }

 private:
  CatalogContent Plan(const CatalogContent& before, const CatalogUpdate& update,
                      TimestampMs now) const;

  ObjectStore& store_;
  BucketOwner& owner_;
  const DeleteDelay delete_delay_;
  bool is_current_ = false;  // nobody else has written since the catalog was cached
  std::set<RemoteTopicId> purged_;
};

}  // namespace gneiss::engine::tier
