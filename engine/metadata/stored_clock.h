// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <optional>

#include "engine/api/metadata_log.h"
#include "protocol/base/clock.h"
#include "protocol/base/result.h"

namespace gneiss::engine {

// StoredClock carries the state of the guarded clock from one run to the next, in a property of the
// metadata store. Threads: one at a time.
class StoredClock {
 public:
  // Both outlive it.
  StoredClock(MetadataLog& metadata, const Clock& clock) : metadata_(metadata), clock_(clock) {}

  // `written_at`: when the data was last written, for a directory that has no stored state.
  Status Restore(std::optional<TimestampMs> written_at) const;
  Status Save();
  // What was not saved before a crash only delays expiry.
  Status SaveIfDue();

 private:
  MetadataLog& metadata_;
  const Clock& clock_;
  std::optional<TimePoint> saved_at_;
};

}  // namespace gneiss::engine
