// SPDX-License-Identifier: Apache-2.0
#include "server/admin/metrics/transaction_metrics.h"

#include <algorithm>
#include <string>

#include "server/base/limits.h"

namespace gneiss::server {
namespace {

constexpr Figure<TransactionCounters> kTransactionCounters[] = {
    {MetricType::Counter, "gneiss_transactions_committed_total", "Transactions that committed.",
     &TransactionCounters::committed},
    {MetricType::Counter, "gneiss_transactions_aborted_total", "Transactions that were aborted.",
     &TransactionCounters::aborted},
    {MetricType::Counter, "gneiss_transactions_timed_out_total",
     "Transactions aborted because they exceeded their timeout.", &TransactionCounters::timed_out},
    {MetricType::Counter, "gneiss_transactional_ids_expired_total",
     "Transactional ids expired by transactional.id.expiration.ms.",
     &TransactionCounters::ids_expired},
    {MetricType::Counter, "gneiss_transaction_marker_retries_total",
     "Transaction marker writes that had to be retried.", &TransactionCounters::marker_retries},
};

}  // namespace

void AddTransactionMetrics(TransactionMetrics all, TimestampMs now, MetricFamilies& out) {
  out.Gauge("gneiss_transaction_shards_loading",
            "Partitions of __transaction_state that are loading.")
      .Add({}, std::uint64_t{all.shards_loading});
  auto ids = out.Gauge("gneiss_transactional_ids", "Transactional ids by state.");
  for (const auto& [phase, count] : all.ids) {
    ids.Add({{"state", std::string(ToString(phase))}}, std::uint64_t{count});
  }
  const std::size_t shown = std::min(all.open.size(), limits::kMetricTransactionsMax);
  const auto end = all.open.begin() + static_cast<std::ptrdiff_t>(shown);
  std::ranges::partial_sort(all.open, end, {}, &OpenTransaction::started);
  auto age = out.Gauge("gneiss_transaction_open_seconds", "Age of the oldest open transactions.");
  for (auto one = all.open.begin(); one != end; ++one) {
    age.Add(
        {{"transactional_id", one->transactional_id}, {"state", std::string(ToString(one->phase))}},
        static_cast<double>(std::max<TimestampMs>(0, now - one->started)) / 1000);
  }
  AddMetrics(kTransactionCounters, all.counters, out);
}

void AddHeldPartitions(std::vector<engine::HeldPartition> held,
                       const std::function<std::vector<ListedTransaction>()>& list_ids,
                       TimestampMs now, MetricFamilies& out) {
  const TimestampMs latest = now - limits::kMetricHeldMin.count();
  std::erase_if(held, [latest](const auto& one) { return one.last_written > latest; });
  std::ranges::sort(held, {}, &engine::HeldPartition::last_written);
  if (held.size() > limits::kMetricTransactionsMax) held.resize(limits::kMetricTransactionsMax);
  auto age = out.Gauge("gneiss_partition_held_seconds",
                       "Time since the last write of a producer whose open transaction blocks "
                       "read_committed consumers.");
  const auto known = held.empty() ? std::vector<ListedTransaction>() : list_ids();
  for (const engine::HeldPartition& one : held) {
    const auto owner = std::ranges::find(known, one.producer_id, &ListedTransaction::producer_id);
    age.Add({{"topic", one.tp.topic},
             {"partition", std::to_string(one.tp.partition.value())},
             {"producer_id", std::to_string(one.producer_id.value())},
             {"transactional_id", owner == known.end() ? "" : owner->transactional_id}},
            static_cast<double>(now - one.last_written) / 1000);
  }
}

}  // namespace gneiss::server
