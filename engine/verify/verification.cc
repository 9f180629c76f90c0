// SPDX-License-Identifier: Apache-2.0
#include "engine/api/verification.h"

#include <algorithm>
#include <memory>

#include "engine/base/key_hash.h"
#include "engine/log/rocks_partition_log.h"
#include "engine/state/stored_producers.h"

namespace gneiss::engine {
namespace {

// Keeps the store and the column family open.
struct ProducerSource {
  static Result<ProducerSource> Of(const PartitionLog& log) {
    const auto& rocks = dynamic_cast<const RocksPartitionLog&>(log);
    const RocksPartitionLog::TierView view = rocks.GetTierView();
    std::shared_ptr<Store> store = rocks.store().lock();
    if (!view.is_open || store == nullptr) return Fail(Errc::kWouldBlock, "the log is not open");
    return ProducerSource{std::move(store), view.family, rocks.ref(), rocks.ProducerDeadline()};
  }

  StoredProducers stored() const { return {store->state(), family.get(), ref}; }

  std::optional<StoredProducer> UnlessExpired(ProducerId id,
                                              const format::ProducerFact& fact) const {
    if (ProducerState::IsIdleSince(fact, deadline)) return std::nullopt;
    StoredProducer producer{.id = id,
                            .epoch = fact.epoch,
                            .transaction_start = fact.txn_first_offset,
                            .last_update = fact.last_update};
    if (fact.batches.empty()) return producer;
    producer.last_offset = fact.batches.front().last_offset;
    producer.last_sequence = fact.batches.front().last_sequence;
    return producer;
  }

  std::shared_ptr<Store> store;
  std::shared_ptr<Family> family;
  format::PartitionRef ref;
  TimestampMs deadline;
};

}  // namespace

std::int64_t SeededHash(std::int64_t seed, std::string_view bytes) {
  return static_cast<std::int64_t>(KeyHasher(static_cast<std::uint64_t>(seed), 0)(bytes).first);
}

Offset CompactedEnd(const PartitionLog& log) {
  const auto view = dynamic_cast<const RocksPartitionLog&>(log).cleaning_view();
  return std::max(view.offsets.clean_end,
                  view.config.cleanup_compact ? view.offsets.last_stable : Offset(0));
}

TimestampMs RecentProducersSince(const PartitionLog& log) {
  const auto& rocks = dynamic_cast<const RocksPartitionLog&>(log);
  return rocks.ProducerDeadline() + rocks.cleaning_view().config.producer_id_expiration_ms / 2;
}

Result<std::optional<StoredProducer>> FindStoredProducer(const PartitionLog& log, ProducerId id) {
  GNEISS_ASSIGN_OR_RETURN(const auto source, ProducerSource::Of(log));
  GNEISS_ASSIGN_OR_RETURN(const auto fact, source.stored().Find(id));
  return fact ? source.UnlessExpired(id, *fact) : std::nullopt;
}

Result<StoredProducerPage> ReadStoredProducers(const PartitionLog& log, ProducerId first,
                                               std::size_t count_max) {
  GNEISS_ASSIGN_OR_RETURN(const auto source, ProducerSource::Of(log));
  GNEISS_ASSIGN_OR_RETURN(const auto stored, source.stored().Read(first, count_max));
  StoredProducerPage page{{}, stored.next};
  for (const auto& [id, fact] : stored.producers) {
    if (const auto producer = source.UnlessExpired(id, fact)) page.producers.push_back(*producer);
  }
  return page;
}

}  // namespace gneiss::engine
