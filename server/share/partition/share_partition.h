// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "protocol/error_codes.h"
#include "server/config/share_partition_config.h"
#include "server/coordinator/share/state/share_state.h"
#include "server/share/partition/acknowledgements.h"
#include "server/share/partition/acquisition.h"
#include "server/share/partition/in_flight_records.h"
#include "server/share/partition/key_order.h"
#include "server/share/partition/key_shares.h"

namespace gneiss::server {

struct AcknowledgeOutcome {
  protocol::ErrorCode error = protocol::ErrorCode::kNone;
  std::string_view error_message = {};  // a literal
  // The response must wait for the write that TakeWrite returns next, and shares its result.
  bool needs_write = false;
};

struct ArchivingRange {
  std::int64_t first = 0;
  std::int64_t last = 0;
  std::int16_t delivery_count = 0;
  bool rejected = false;  // false: it reached the delivery limit

  bool operator==(const ArchivingRange&) const = default;
};

struct SharePartitionCounts {
  std::int64_t waiting = 0;  // includes records in back-off
  std::int64_t held = 0;
  std::int64_t archiving = 0;
  std::int64_t redeliveries = 0;  // since the state was loaded
};

// A record for which later ones of its key wait.
struct BlockingRecord {
  std::int64_t offset = 0;
  std::int32_t waiting = 0;
  std::int16_t delivery_count = 0;
  std::optional<std::string> member{};
};

// Of the records with a key that one member holds.
struct HeldKeys {
  std::chrono::steady_clock::time_point since;  // the latest acquisition or renewal
  bool is_blocking = false;
};

enum class ShareOrder : std::uint8_t { kNone, kByKey };

// SharePartition is the delivery state of one partition for one share group (KIP-932), without I/O
// or a clock. After construction and after each change its owner calls TakeWrite, TakeDeadLetters
// and NextDeadline, and wakes a waiting fetch if NextFetchOffset is below the end of the log.
//
// Acknowledgements take effect when they are durable. The broker's own transitions, such as lock
// expiry, take effect at once and are written within kWriteDelay. Ranges include both ends.
// Threads: under its owner's mutex.
class SharePartition {
 public:
  using TimePoint = std::chrono::steady_clock::time_point;

  static constexpr std::chrono::milliseconds kWriteDelay{100};
  // No new offsets are acquired beyond this many ranges. It bounds the memory and the snapshot
  // record of a sparse window.
  static constexpr std::size_t kMaxRanges = 10'000;

  // The epochs of `stored` go into every write.
  // REQUIRES: stored.start_offset is resolved (not -1) and durable.
  SharePartition(const ShareState& stored, const SharePartitionConfig& config,
                 ShareOrder order = ShareOrder::kNone);

  const SharePartitionConfig& config() const { return config_; }
  void SetConfig(const SharePartitionConfig& config) { config_ = config; }
  const ShareState& epochs() const { return epochs_; }
  std::int64_t start_offset() const { return records_.start_offset(); }
  std::int64_t end_offset() const { return records_.end_offset(); }  // exclusive
  SharePartitionCounts Counts(std::int64_t log_end) const;

  // The lowest offset that can be acquired; nullopt while the window is full.
  std::optional<std::int64_t> NextFetchOffset() const;
  // A fetch from `next` for this many records needs no batch that begins here or later.
  std::int64_t WantedEnd(std::int64_t next, std::int32_t max_records) const;
  // `batches` are consecutive batches of the log, read from `fetch_offset`, which NextFetchOffset
  // returned at any earlier time. Offsets before and between them are skipped. The result ascends.
  std::vector<AcquiredRange> Acquire(const AcquireRequest& request, std::int64_t fetch_offset,
                                     std::span<const ShareLogBatch> batches, TimePoint now);
  // Archives the available offsets in [first, last], which hold nothing to deliver: they are below
  // the log start offset, or were compacted. REQUIRES: first <= end_offset().
  void Skip(std::int64_t first, std::int64_t last, TimePoint now);

  // With order by key: the offset from which AddKeys must precede Acquire. Otherwise nullopt.
  std::optional<std::int64_t> HashedEnd() const;
  // Counts the member among those that divide the keys, whether or not Acquire follows.
  void OnFetch(std::string_view member, TimePoint now);
  // `keys` are of batches as Acquire takes them, from any earlier HashedEnd on.
  void AddKeys(const HashedKeys& keys);
  std::vector<BlockingRecord> BlockingRecords() const;
  std::optional<HeldKeys> KeysHeldBy(std::string_view member) const;

  // Applies all of `batches` or none. `renew_allowed` is the request's IsRenewAck.
  AcknowledgeOutcome Acknowledge(std::string_view member,
                                 std::span<const ShareAcknowledgement> batches, bool renew_allowed,
                                 TimePoint now);
  // Releases the locks of a member whose session has ended.
  void ReleaseMember(std::string_view member, TimePoint now);

  // Expires locks and back-offs.
  void Tick(TimePoint now);
  // When Tick and TakeWrite are next due.
  std::optional<TimePoint> NextDeadline() const;

  // All unwritten changes, if a write is due and none is in progress. CompleteWrite must follow.
  std::optional<ShareState> TakeWrite(TimePoint now);
  // A failure returns the acknowledged records of that write to their members.
  void CompleteWrite(bool success, TimePoint now);
  // Makes delayed changes due now, before the share partition is unloaded.
  void Flush(TimePoint now);
  bool HasUnwrittenState() const { return write_in_progress_ || write_due_.has_value(); }
  // Whether the stored state outranks every write that has failed and may still arrive, so that
  // this may be loaded again in the same leader epoch.
  bool IsIdle() const;

  // Ranges whose Archiving state is durable. Each is returned once.
  std::vector<ArchivingRange> TakeDeadLetters();
  void CompleteDeadLetters(std::int64_t first, std::int64_t last, TimePoint now);

 private:
  void Load(const ShareStateBatch& batch);
  bool is_sparse() const { return config_.sparse_window || key_order_.has_value(); }
  std::int64_t WindowRoom() const;
  std::int64_t KeyShareOf(std::string_view member, TimePoint now) const;
  void ArchiveAvailable(std::int64_t first, std::int64_t last, TimePoint now);
  void Lock(std::string_view member, std::span<const AcquiredRange> acquired, TimePoint now);
  AcknowledgeOutcome CheckOwnership(std::string_view member,
                                    std::span<const AcknowledgedRange> acknowledged) const;
  DeliveryState StateAfter(AcknowledgeType type, std::int16_t delivery_count) const;
  void Unlock(InFlightRange& range, TimePoint now) const;
  void ScheduleWrite(TimePoint due);

  SharePartitionConfig config_;
  ShareState epochs_;  // without batches
  InFlightRecords records_;
  std::optional<KeyOrder> key_order_;
  KeyShares key_shares_;  // with key_order_
  std::optional<TimePoint> write_due_;
  bool write_in_progress_ = false;
  std::int64_t redeliveries_ = 0;
};

}  // namespace gneiss::server
