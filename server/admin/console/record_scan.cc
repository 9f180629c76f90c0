// SPDX-License-Identifier: Apache-2.0
#include "server/admin/console/record_scan.h"

#include <algorithm>
#include <chrono>
#include <deque>
#include <queue>
#include <tuple>
#include <utility>
#include <vector>

namespace gneiss::server::console {
namespace {

// A scan stops between batches, but `where` can take minutes for one.
constexpr std::chrono::seconds kScanOvertimeMax{4};
constexpr std::size_t kScanResponseBytesMax = 4 << 20;
constexpr std::size_t kScanBatchBytesMax = 64 << 20;  // decompressed
// Work is counted in bytes examined. After a step, the partition that is furthest behind goes on.
constexpr std::size_t kScanWorkMax = 32 << 20;
constexpr std::size_t kScanWorkPerStep = 512 << 10;
constexpr std::size_t kScanWorkPerFetch = 16 << 10;
constexpr std::size_t kScanWorkPerRecord = 64;
constexpr std::int64_t kScanWindowMax = std::int64_t{1} << 40;

struct ScanMatch {
  std::int64_t offset;
  TimestampMs timestamp;
  std::size_t bytes;
  boost::json::object json;
};

// The matches that fit into one response.
struct ScanPage {
  std::deque<ScanMatch> matches{};
  std::size_t bytes = 0;

  bool IsFull(std::size_t limit) const {
    return matches.size() >= limit || bytes >= kScanResponseBytesMax;
  }
  void Add(ScanMatch match) {
    bytes += match.bytes;
    matches.push_back(std::move(match));
  }
};

struct ScanBatch {
  records::RecordBatchView view;
  TransactionOutcome outcome;

  std::int64_t base_offset() const { return view.header().base_offset.value(); }
  std::int64_t next_offset() const { return view.header().next_offset().value(); }
};

Result<std::vector<ScanBatch>> BatchesWithOutcomes(const FetchedBatches& fetched,
                                                   Isolation isolation) {
  std::vector<ScanBatch> batches;
  records::AbortedFilter filter = fetched.aborted;
  records::BatchScanner scanner(fetched.bytes.view());
  while (true) {
    GNEISS_ASSIGN_OR_RETURN(const auto batch, scanner.Next());
    if (!batch) return batches;
    auto outcome = isolation == Isolation::kCommitted ? TransactionOutcome::kCommitted
                                                      : TransactionOutcome::kUnstable;
    if (filter.IsAborted(batch->header())) outcome = TransactionOutcome::kAborted;
    batches.push_back({*batch, outcome});
  }
}

// `record` as it is shown. Borrows from `decoded`.
records::RecordView WithDecodedFields(records::RecordView record, const DecodedRecord& decoded) {
  if (decoded.key && decoded.key->text) record.key = *decoded.key->text;
  if (decoded.value && decoded.value->text) record.value = *decoded.value->text;
  return record;
}

std::size_t RecordBytes(const records::RecordView& record, std::size_t field_bytes_max) {
  const std::size_t headers = record.headers.bytes().size() +
                              kScanWorkPerRecord * static_cast<std::size_t>(record.headers.size());
  return kScanWorkPerRecord + std::min(record.key.value_or("").size(), field_bytes_max) +
         std::min(record.value.value_or("").size(), field_bytes_max) +
         std::min(headers, field_bytes_max);
}

// What the partitions of one scan share.
struct ScanState {
  const ScanOptions& options;
  const FetchBatches& fetch;
  const Clock& clock;
  TimePoint deadline;
  std::size_t work = 0;
  std::int64_t scanned = 0;

  bool IsOver() const { return work >= kScanWorkMax || clock.Now() >= deadline; }
};

// Finds the matches of one partition, step by step.
class PartitionScanner {
 public:
  // The first step looks for `limit` matches, and each further one for twice as many.
  PartitionScanner(ScanState& state, ScanPartition& partition, std::size_t limit)
      : state_(state), options_(state.options), partition_(partition), limit_(limit) {}

  bool has_match() const { return !page_.matches.empty(); }
  bool is_done() const { return !has_match() && partition_.Remaining(options_) == 0; }
  // The least comes first. A partition of which nothing is known comes before all others.
  auto Rank() const {
    const std::optional<TimestampMs> time =
        has_match() ? std::optional(page_.matches.front().timestamp) : partition_.reached;
    const TimestampMs known = time.value_or(0);
    return std::tuple(time.has_value(), options_.is_backward ? ~known : known, partition_.index);
  }

  // False if the leader returned nothing, as when the caller is throttled.
  bool Step() {
    start_ = partition_.position;
    work_ = 0;
    page_ = {};
    if (const Status status = Scan(); !status) partition_.error = status.error().detail;
    fetched_ = {};
    state_.work += work_;
    limit_ = std::min(2 * limit_, options_.limit);
    return has_match() || partition_.position != start_ || partition_.error;
  }

  ScanMatch TakeMatch() {
    ScanMatch match = std::move(page_.matches.front());
    page_.matches.pop_front();
    return match;
  }

  // Leaves the matches that were not taken for the next scan, which will also reach any error.
  void Rewind() {
    if (!has_match()) return;
    const ScanMatch& next = page_.matches.front();
    partition_.position = options_.is_backward ? next.offset + 1 : next.offset;
    partition_.reached = next.timestamp;
    partition_.error.reset();
  }

 private:
  Status Scan() {
    if (!partition_.listed) return options_.is_backward ? Backward() : Forward();
    const auto is_passed = [&](std::int64_t offset) {
      return options_.is_backward ? offset >= start_ : offset < start_;
    };
    const std::vector<std::int64_t>& listed = *partition_.listed;
    return ReadListed({std::ranges::find_if_not(listed, is_passed), listed.end()});
  }

  bool MustStop() const {
    if (partition_.Remaining(options_) == 0 || page_.IsFull(limit_)) return true;
    if (partition_.position == start_) return false;  // however slow, a scan makes progress
    return work_ >= kScanWorkPerStep || state_.IsOver();
  }

  // The batches are valid until the next fetch.
  Result<std::vector<ScanBatch>> Fetch(std::int64_t offset, Isolation isolation) {
    work_ += kScanWorkPerFetch;
    GNEISS_ASSIGN_OR_RETURN(fetched_, state_.fetch(partition_.index, offset, isolation));
    GNEISS_ASSIGN_OR_RETURN(auto batches, BatchesWithOutcomes(fetched_, isolation));
    std::erase_if(batches, [&](const ScanBatch& batch) { return batch.next_offset() <= offset; });
    return batches;
  }

  // Only a read_committed fetch lists aborted transactions, so it is used wherever it can be. It is
  // empty if compaction has removed everything up to the last stable offset.
  Result<std::vector<ScanBatch>> Read(std::int64_t offset) {
    const std::int64_t stable_end = partition_.last_stable_offset;
    if (offset < stable_end) {
      auto stable = Fetch(offset, Isolation::kCommitted);
      if (!stable || !stable->empty()) return stable;
    }
    GNEISS_ASSIGN_OR_RETURN(auto batches, Fetch(offset, Isolation::kUncommitted));
    if (!batches.empty() && batches.front().next_offset() <= stable_end) batches.clear();
    return batches;
  }

  Status Forward() {
    const std::int64_t end = partition_.EndFor(options_.isolation);
    while (!MustStop()) {
      GNEISS_ASSIGN_OR_RETURN(const auto batches, Read(partition_.position));
      if (batches.empty()) break;
      for (const ScanBatch& batch : batches) {
        GNEISS_RETURN_IF_ERROR(
            Consume(batch, partition_.position, std::min(batch.next_offset(), end)));
        if (MustStop()) return {};
      }
    }
    return {};
  }

  Status ReadListed(std::span<const std::int64_t> offsets) {
    while (!offsets.empty()) {
      if (MustStop()) return {};
      const std::int64_t first = offsets.front();
      GNEISS_ASSIGN_OR_RETURN(const auto batches, Read(first));
      if (batches.empty()) return {};
      // With a key filter, one pass takes all listed records of the batch.
      const ScanBatch& batch = batches.front();
      std::size_t count = 1;
      while (options_.filter.key && count < offsets.size() &&
             offsets[count] >= batch.base_offset() && offsets[count] < batch.next_offset())
        ++count;
      const std::int64_t last = offsets[count - 1];
      GNEISS_RETURN_IF_ERROR(Consume(batch, std::min(first, last), std::max(first, last) + 1));
      if (partition_.position != (options_.is_backward ? last : last + 1)) return {};
      offsets = offsets.subspan(count);
    }
    if (partition_.has_unlisted) return {};
    partition_.position =
        options_.is_backward ? partition_.log_start_offset : partition_.EndFor(options_.isolation);
    return {};
  }

  // Fetch only reads forward, so this looks for a window below the position that one fetch covers.
  Status Backward() {
    const std::int64_t log_start = partition_.log_start_offset;
    while (!MustStop()) {
      const std::int64_t end = partition_.position;
      const std::int64_t from = std::max(log_start, end - window_);
      GNEISS_ASSIGN_OR_RETURN(const auto batches, Read(from));
      if (batches.empty()) break;
      if (const std::int64_t reached = batches.back().next_offset(); reached < end) {
        window_ = std::min(reached - from, (end - from) / 2);
        continue;
      }
      std::int64_t bytes = 0;
      for (auto batch = batches.rbegin(); batch != batches.rend(); ++batch) {
        if (batch->base_offset() >= end) continue;
        bytes += std::ssize(batch->view.bytes());
        GNEISS_RETURN_IF_ERROR(
            Consume(*batch, std::max(batch->base_offset(), log_start), partition_.position));
        if (MustStop()) return {};
      }
      partition_.position = std::min(partition_.position, from);
      window_ = NextWindow(end - partition_.position, bytes);
    }
    return {};
  }

  // Grows from a page to three quarters of a fetch, judging by the last window.
  std::int64_t NextWindow(std::int64_t offsets, std::int64_t bytes) const {
    const std::int64_t fitting = offsets * kScanFetchBytes * 3 / 4 / (bytes + 1);
    const std::int64_t wanted = std::max(static_cast<std::int64_t>(limit_), 4 * offsets);
    return std::clamp<std::int64_t>(std::min(fitting, wanted), 1, kScanWindowMax);
  }

  bool IsHidden(const ScanBatch& batch) const {
    const bool is_committed = options_.isolation == Isolation::kCommitted;
    if (batch.view.header().is_control()) {
      return is_committed || !options_.filter.empty();
    }
    return batch.view.header().record_count == 0 ||
           (is_committed && batch.outcome == TransactionOutcome::kAborted);
  }

  // Moves the position across [from, to), or as far as the page has room.
  Status Consume(const ScanBatch& batch, std::int64_t from, std::int64_t to) {
    if (IsHidden(batch)) {
      work_ += batch.view.bytes().size();
      const records::BatchHeader& header = batch.view.header();
      if (!header.is_control() && header.record_count > 0)
        partition_.reached = header.max_timestamp;
    } else if (const Status added = AddMatches(batch, from, to); !added) {
      return Fail(added.error().code, "cannot read the batch at offsets " +
                                          std::to_string(batch.base_offset()) + " to " +
                                          std::to_string(batch.next_offset() - 1) + ": " +
                                          added.error().detail);
    }
    if (page_.IsFull(limit_)) {
      from = page_.matches.back().offset;
      to = from + 1;
      partition_.reached = page_.matches.back().timestamp;
    }
    partition_.position = options_.is_backward ? from : to;
    return {};
  }

  DecodedRecord Decode(const ScanBatch& batch, const records::RecordView& record) const {
    if (!options_.decoder || batch.view.header().is_control()) return {};
    return options_.decoder(record);
  }

  Result<bool> Matches(const ScanBatch& batch, const records::RecordView& record) const {
    if (options_.filter.empty()) return true;
    bool is_late = false;
    const bool matches = options_.filter.Matches(record, Decode(batch, record), [&] {
      is_late = state_.clock.Now() >= state_.deadline + kScanOvertimeMax;
      return is_late;
    });
    if (!is_late) return matches;
    return Fail(Errc::kTimedOut, "where takes too long; use fewer conditions, or add contains");
  }

  Status AddMatches(const ScanBatch& batch, std::int64_t from, std::int64_t to) {
    GNEISS_ASSIGN_OR_RETURN(
        auto iterator,
        records::RecordIterator::Open(batch.view, {.decompressed_bytes_max = kScanBatchBytesMax}));
    const std::size_t room = limit_ - page_.matches.size();
    bool is_first = true;
    std::deque<records::RecordView> found;
    while (options_.is_backward || found.size() < room) {
      GNEISS_ASSIGN_OR_RETURN(const auto record, iterator.Next());
      if (!record || record->offset.value() >= to) break;
      if (record->offset.value() < from) continue;
      work_ += RecordBytes(*record, kScanBatchBytesMax);
      ++state_.scanned;
      // A record without a real timestamp says nothing about its neighbours.
      const bool is_timed = record->timestamp > 0 || !partition_.reached;
      if (is_timed && (std::exchange(is_first, false) || !options_.is_backward))
        partition_.reached = record->timestamp;
      GNEISS_ASSIGN_OR_RETURN(const bool matches, Matches(batch, *record));
      if (matches) found.push_back(*record);
      if (found.size() > room) found.pop_front();
    }
    if (options_.is_backward) std::ranges::reverse(found);
    for (const records::RecordView& record : found) {
      if (page_.IsFull(limit_)) break;
      const DecodedRecord decoded = Decode(batch, record);
      page_.Add({record.offset.value(), record.timestamp,
                 RecordBytes(WithDecodedFields(record, decoded), options_.render.field_bytes_max),
                 RenderRecord(partition_.index, batch.view.header(), record, batch.outcome,
                              options_.render, decoded)});
    }
    return {};
  }

  ScanState& state_;
  const ScanOptions& options_;
  ScanPartition& partition_;
  std::size_t limit_;
  std::int64_t start_ = 0;   // of the step
  std::int64_t window_ = 1;  // always covered: progress even if a quota allows only one fetch
  FetchedBatches fetched_;
  std::size_t work_ = 0;  // of the step
  ScanPage page_;
};

}  // namespace

std::int64_t ScanPartition::Remaining(const ScanOptions& options) const {
  if (error) return 0;
  return std::max<std::int64_t>(
      0, options.is_backward ? position - log_start_offset : EndFor(options.isolation) - position);
}

ScanResult ScanRecords(std::span<ScanPartition> partitions, const ScanOptions& options,
                       const FetchBatches& fetch, const Clock& clock) {
  ScanState state{options, fetch, clock, clock.Now() + kScanTimeMax};
  const auto unfinished = std::ranges::count_if(
      partitions, [&](const ScanPartition& one) { return one.Remaining(options) > 0; });
  std::deque<PartitionScanner> scanners;
  const auto is_later = [](const auto* a, const auto* b) { return a->Rank() > b->Rank(); };
  std::priority_queue<PartitionScanner*, std::vector<PartitionScanner*>, decltype(is_later)> queue;
  for (ScanPartition& partition : partitions) {
    if (partition.Remaining(options) == 0) continue;
    const std::size_t share = options.limit / static_cast<std::size_t>(unfinished);
    queue.push(&scanners.emplace_back(state, partition, std::max<std::size_t>(share, 1)));
  }
  ScanPage page;
  while (!queue.empty() && !page.IsFull(options.limit)) {
    PartitionScanner* const next = queue.top();
    queue.pop();
    if (next->has_match()) {
      page.Add(next->TakeMatch());
    } else if ((state.work > 0 && state.IsOver()) || !next->Step()) {
      break;
    }
    if (!next->is_done()) queue.push(next);
  }
  std::ranges::for_each(scanners, &PartitionScanner::Rewind);
  ScanResult result{.scanned = state.scanned};
  for (ScanMatch& match : page.matches) result.records.emplace_back(std::move(match.json));
  return result;
}

}  // namespace gneiss::server::console
