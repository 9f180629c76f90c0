// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <optional>
#include <span>
#include <vector>

#include "protocol/base/ids.h"
#include "server/upstream/mirror/mirror_batches.h"

namespace gneiss::server {

// Why the local log can no longer follow upstream's. ON DISK: never renumber.
enum class Divergence : std::uint8_t {
  kOtherRecords = 0,
  kTruncated = 1,  // upstream's log ends below the local one
  kMissedTombstones = 2,
};

// Whether the batches that upstream returns for the offset of `local` agree with it.
bool UpstreamHas(const MirrorBatch& local, std::span<const MirrorBatch> fetched, bool is_compacted);

// MirrorState decides where one partition of a cache or mirror fetches, and what it appends. It
// appends nothing until it has verified that upstream still has the last local batch, and it never
// truncates: a divergence is final. Pure. Threads: one at a time.
class MirrorState {
 public:
  // The local log, with no write in flight.
  struct Log {
    Offset start;
    Offset end;
    // The last batch with records, if any. Needed only while the state is not verified.
    std::optional<MirrorBatch> last_batch{};
    std::optional<std::int64_t> delete_retention_ms{};  // set if the topic is compacted
  };
  // The response to a fetch at FetchOffset.
  struct Fetched {
    Offset log_start;
    Offset high_watermark;
    std::span<const MirrorBatch> batches{};
  };

  Offset FetchOffset(const Log& log) const;
  // Returns the batches to append.
  std::vector<SharedBytes> OnFetched(const Log& log, const Fetched& fetched, TimestampMs now);
  // The fetch got OFFSET_OUT_OF_RANGE, and `upstream_start` was read after that. True if the log is
  // to be emptied and to start there.
  bool OnOutOfRange(const Log& log, Offset upstream_start);
  // After an error, a new connection or a new leader, upstream's log may be another one.
  void RequireVerification();

  bool is_verified() const { return step_ == Step::kCopy && !divergence_; }
  std::optional<Divergence> divergence() const { return divergence_; }
  // As last seen. The local log start follows only while the state is verified.
  Offset upstream_start() const { return upstream_start_; }
  Offset upstream_end() const { return upstream_end_; }

  // When the log last had all of upstream's tombstones that concern it; kNoTimestamp if unknown.
  TimestampMs caught_up_at() const { return caught_up_at_; }
  void RestoreCaughtUpAt(TimestampMs time);
  void RestoreDivergence(Divergence divergence) { divergence_ = divergence; }

 private:
  enum class Step : std::uint8_t {
    kVerify,
    // A new leader's high watermark may lag. Only a fetch at the local log end offset tells that
    // from a truncation.
    kProbeEnd,
    kCopy,
  };

  const MirrorBatch* BatchToVerify(const Log& log) const;
  void Verify(const Log& log, const Fetched& fetched);
  std::vector<SharedBytes> Copy(const Log& log, const Fetched& fetched, TimestampMs now);
  bool MayHaveMissedTombstones(const Log& log, TimestampMs now) const;

  Step step_ = Step::kVerify;
  std::optional<Divergence> divergence_;
  Offset upstream_start_ = kNoOffset;
  Offset upstream_end_ = kNoOffset;
  bool was_beyond_end_ = false;
  TimestampMs caught_up_at_ = kNoTimestamp;
  // The first pass over upstream's log counts as caught up while it runs: another would be no
  // faster.
  bool is_first_pass_ = false;
  bool is_caught_up_ = false;
};

}  // namespace gneiss::server
