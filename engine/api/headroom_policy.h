// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <functional>
#include <string_view>

#include "protocol/base/ids.h"
#include "protocol/base/uuid.h"

namespace gneiss::engine {

// How far an append may go below the free space at which a disk refuses records. Each class leaves
// room for those after it; HeadroomBudget has the amounts.
enum class Headroom : std::uint8_t {
  kNone,
  kFetchedRecords,  // what a leader took just before its own disk ran low
  kState,           // what consumers need to go on
  kFetchedState,    // the same on a follower, whose disk may have less than its leader's
  kUnblocking,      // what other records wait for, such as the end of a transaction
  kAll,
};

// An append to a disk that is low on space.
struct HeadroomRequest {
  Uuid topic_id;
  PartitionId partition;
  bool is_fetched = false;
  bool is_marker = false;
  bool sync = false;           // see AppendTerms
  std::string_view records{};  // of a leader's batch
};

// HeadroomPolicy grants headroom to appends while it exists. Every engine of the process asks it,
// so it has to check the topic id. Threads: any. `grant` runs under a log's mutex, and must neither
// block nor call the engine.
class HeadroomPolicy {
 public:
  explicit HeadroomPolicy(std::function<Headroom(const HeadroomRequest&)> grant);
  ~HeadroomPolicy();
  HeadroomPolicy(const HeadroomPolicy&) = delete;
  HeadroomPolicy& operator=(const HeadroomPolicy&) = delete;

  static Headroom MostGranted(const HeadroomRequest& request);

 private:
  const std::function<Headroom(const HeadroomRequest&)> grant_;
};

}  // namespace gneiss::engine
