// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "server/upstream/client/upstream_metrics.h"
#include "server/upstream/forward/forwarded_partition.h"

namespace gneiss::server {

// ForwardReport publishes the metrics and log lines of one forwarded partition. Threads: one.
class ForwardReport {
 public:
  ForwardReport(UpstreamMetrics& metrics, PartitionPtr local);

  void Update(const ForwardedPartition& partition);
  // Needs only the log, so it also works while a sender has the partition. True if there is lag.
  bool UpdateLag(TimePoint now);
  // The topic was deleted or set to `none`: counts what is unsent as dropped, and returns it.
  std::int64_t OnUnlinked();

 private:
  std::int64_t DroppedBelow(Offset log_start) const;
  TimePoint WrittenAt(Offset offset, TimePoint now) const;

  UpstreamMetrics& metrics_;
  const PartitionPtr local_;
  std::optional<ForwardCursor> cursor_;
  std::string stop_reason_;
  std::int64_t lag_ = -1;
  std::int64_t dropped_ = 0;
  Offset behind_offset_ = kNoOffset;  // whose timestamp `behind_since_` is
  std::optional<TimePoint> behind_since_;
  TimePoint next_timestamp_read_;
  TimePoint next_drop_warning_;
};

}  // namespace gneiss::server
