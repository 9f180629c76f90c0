// SPDX-License-Identifier: Apache-2.0
// What RocksPartitionLog tells about its producers, in memory and cold.
#include <algorithm>
#include <utility>

#include "engine/api/producer_list.h"
#include "engine/log/rocks_partition_log.h"
#include "protocol/base/disk_wait.h"

namespace gneiss::engine {

TimestampMs RocksPartitionLog::ProducerDeadline() const {
  const MutexLock lock(mutex_);
  return IdleProducerDeadline();
}

template <class Reader>
std::invoke_result_t<Reader, StoredProducers> RocksPartitionLog::ReadProducers(Reader read) const {
  const DiskWait wait;
  while (true) {
    std::shared_ptr<const Family> state, family;
    {
      const MutexLock lock(mutex_);
      GNEISS_RETURN_IF_ERROR(CheckThere());
      state = place_.store->shared_state();
      family = family_;
    }
    auto result = read(StoredProducers(*state, family.get(), ref_));
    // After a move, the old store erases its producers.
    if (const MutexLock lock(mutex_); family == family_) return result;
  }
}

bool RocksPartitionLog::AppendReadsProducers(ProducerId id) const {
  const MutexLock lock(mutex_);
  return state_.producers().MayBeCold(id) || state_.producers().is_sweeping();
}

// The append meets a read error again, and reports it.
void RocksPartitionLog::PrefetchProducers(std::span<const ProducerId> ids) const {
  std::optional<ProducerId> swept;
  {
    const MutexLock lock(mutex_);
    swept = state_.producers().sweep_from();
  }
  for (const ProducerId id : ids) {
    if (!ReadProducers([id](const StoredProducers& stored) { return stored.Find(id); })) return;
    if (!swept) continue;
    const auto page = ReadProducers([first = *swept](const StoredProducers& stored) {
      return stored.Read(first, ProducerCache::kSweptPerBatch);
    });
    swept = page ? page->next : std::nullopt;
  }
}

bool AppendReadsProducers(const PartitionLog& log, ProducerId id) {
  const auto* const rocks = dynamic_cast<const RocksPartitionLog*>(&log);
  return rocks != nullptr && rocks->AppendReadsProducers(id);
}

bool HasColdProducers(const PartitionLog& log) {
  const auto* const rocks = dynamic_cast<const RocksPartitionLog*>(&log);
  return rocks != nullptr && rocks->has_cold_producers();
}

void PrefetchProducers(const PartitionLog& log, std::span<const ProducerId> ids) {
  dynamic_cast<const RocksPartitionLog&>(log).PrefetchProducers(ids);
}

Result<std::optional<ProducerId>> RocksPartitionLog::VisitProducers(
    const ColdProducerRange& range, TimestampMs deadline, const ProducerVisitor& visit) const {
  constexpr std::size_t kPageSize = 256;
  ProducerState::Entries cached;
  std::optional<ProducerId> next;
  {
    const MutexLock lock(mutex_);
    cached = state_.producers().entries();
    if (range.first <= state_.producers().cold_id_max()) next = range.first;
  }
  for (const auto& [id, entry] : cached) {
    if (!ProducerState::IsIdleSince(entry, deadline)) visit(id, entry);
  }
  for (std::size_t left = range.count_max; next && left > 0;) {
    const auto read = [first = *next, count = std::min(left, kPageSize)](
                          const StoredProducers& stored) { return stored.Read(first, count); };
    GNEISS_ASSIGN_OR_RETURN(const auto page, ReadProducers(read));
    next = page.next;
    left -= page.producers.size();
    for (const auto& [id, entry] : page.producers) {
      if (!cached.contains(id) && !ProducerState::IsIdleSince(entry, deadline)) visit(id, entry);
    }
  }
  return next;
}

ProducerState::LastRecords RocksPartitionLog::LastRecordsOfProducers() const {
  const Offset high_watermark = cleaning_view().offsets.high_watermark;
  ProducerState::LastRecords last;
  const auto note = [&](ProducerId id, const ProducerState::Entry& entry) {
    last.known[id] = ProducerState::LastRecordOf(entry, high_watermark);
  };
  last.incomplete_from = VisitProducers({}, ProducerDeadline(), note).value_or(ProducerId(0));
  return last;
}

std::vector<ActiveProducer> RocksPartitionLog::ActiveProducers() const {
  auto all = ListProducers(*this);
  return all ? std::move(*all) : CachedProducers(*this);
}

std::vector<ActiveProducer> CachedProducers(const PartitionLog& log) {
  return *ListProducers(log, {.count_max = 0});
}

std::vector<ActiveProducer> TransactionsOpenAt(const PartitionLog& log, Offset offset) {
  std::vector<ActiveProducer> open = CachedProducers(log);
  std::erase_if(open, [offset](const ActiveProducer& one) {
    return one.current_txn_start_offset == kNoOffset || one.current_txn_start_offset >= offset;
  });
  return open;
}

Result<std::vector<ActiveProducer>> ListProducers(const PartitionLog& log,
                                                  const ColdProducerRange& range) {
  const auto* const rocks = dynamic_cast<const RocksPartitionLog*>(&log);
  if (rocks == nullptr) return log.ActiveProducers();
  std::vector<ActiveProducer> active;
  const auto add = [&](ProducerId id, const ProducerState::Entry& entry) {
    active.push_back(
        {.producer_id = id,
         .producer_epoch = entry.epoch,
         .last_sequence = entry.batches.empty() ? -1 : entry.batches.front().last_sequence,
         .last_timestamp = entry.last_timestamp,
         .coordinator_epoch = entry.coordinator_epoch,
         .current_txn_start_offset = entry.txn_first_offset});
  };
  // They are forgotten when somebody writes, which may be long ago.
  GNEISS_RETURN_IF_ERROR(rocks->VisitProducers(range, rocks->ProducerDeadline(), add));
  std::ranges::sort(active, {}, &ActiveProducer::producer_id);
  return active;
}

}  // namespace gneiss::engine
