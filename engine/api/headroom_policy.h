// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <functional>
#include <string_view>

#include "protocol/base/ids.h"
#include "protocol/base/uuid.h"

namespace gneiss::engine {

// An append to a disk that is low on space.
struct HeadroomRequest {
  Uuid topic_id;
  PartitionId partition;
  bool is_fetched = false;
  bool is_marker = false;
  bool sync = false;           // see AppendTerms
  std::string_view records{};  // of a leader's batch
};

// HeadroomPolicy admits, while it exists, the appends that are needed to free space. Those with
// `sync` may use all space below the disk's limit, the others about half. Every engine of the
// process asks it, so it has to check the topic id.
// Threads: any. `admits` runs under a log's mutex, and must neither block nor call the engine.
class HeadroomPolicy {
 public:
  explicit HeadroomPolicy(std::function<bool(const HeadroomRequest&)> admits);
  ~HeadroomPolicy();
  HeadroomPolicy(const HeadroomPolicy&) = delete;
  HeadroomPolicy& operator=(const HeadroomPolicy&) = delete;

  static bool AnyAdmits(const HeadroomRequest& request);

 private:
  const std::function<bool(const HeadroomRequest&)> admits_;
};

}  // namespace gneiss::engine
