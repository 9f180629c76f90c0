// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <string_view>
#include <utility>
#include <vector>

#include "server/share/partition/in_flight_records.h"

namespace gneiss::server {

// The offsets of a record batch in the log.
struct ShareLogBatch {
  std::int64_t first = 0;
  std::int64_t last = 0;
  bool aborted = false;  // is archived instead of acquired
};

struct AcquireRequest {
  std::string_view member;
  std::int32_t max_records = 0;
  std::int32_t batch_size = 0;
  bool record_limit = false;  // false: max_records is rounded up to the end of a batch
};

struct AcquiredRange {
  std::int64_t first = 0;
  std::int64_t last = 0;
  std::int16_t delivery_count = 0;

  bool operator==(const AcquiredRange&) const = default;
};

// AcquisitionPlan selects the records of one fetch, batch by batch. Records that have used half of
// their deliveries come apart from others and in ever smaller ranges, so that a record that crashes
// its consumer does not take its neighbours to the delivery limit. Threads: its owner's.
class AcquisitionPlan {
 public:
  // `records_max` is exact in any mode.
  AcquisitionPlan(const AcquireRequest& request, std::int16_t delivery_count_limit,
                  std::int64_t records_max = INT64_MAX);

  bool IsFull() const { return remaining_ <= 0 || allowed_ <= 0; }
  // Selects from the acquirable records of `batch`. `is_new`: it has just entered the window.
  void Add(const ShareLogBatch& batch, const InFlightRecords& records, bool is_new);
  std::vector<AcquiredRange> Take() && { return std::move(selected_); }

 private:
  bool Admit(const InFlightRange& range);
  void Append(const AcquiredRange& range, bool may_merge);

  std::int64_t remaining_;
  std::int64_t allowed_;
  std::int64_t range_size_;
  std::int16_t delivery_count_limit_;
  bool exact_;
  bool throttled_ = false;
  bool previous_was_new_ = false;
  std::vector<AcquiredRange> selected_;
};

}  // namespace gneiss::server
