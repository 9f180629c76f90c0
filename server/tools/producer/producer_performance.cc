// SPDX-License-Identifier: Apache-2.0
// kafka-producer-perf-test

#include <algorithm>
#include <cstring>
#include <iostream>
#include <thread>

#include "server/tools/metrics_table.h"
#include "server/tools/producer/perf_options.h"
#include "server/tools/producer/perf_stats.h"
#include "server/tools/producer/producer.h"
#include "server/tools/tools.h"

namespace gneiss::tools::producer {
namespace {

class RecordGenerator {
 public:
  explicit RecordGenerator(const PerfOptions& options) : options_(options), state_(options.seed) {}

  // Valid until the next call.
  records::NewRecord Generate(std::uint64_t index) {
    records::NewRecord record;
    if (!options_.payloads.empty()) {
      record.value = options_.payloads[NextRandom() % options_.payloads.size()];
    } else if (options_.record_size > 0) {
      record.value = RandomLetters(options_.record_size);
    } else {
      value_ = std::to_string(index);
      record.value = value_;
    }
    if (options_.key_range > 0) {
      key_ = std::to_string((options_.random_keys ? NextRandom() : index) % options_.key_range);
      record.key = key_;
    }
    return record;
  }

 private:
  // SplitMix64.
  std::uint64_t NextRandom() {
    std::uint64_t bits = state_ += 0x9e3779b97f4a7c15;
    bits = (bits ^ (bits >> 30)) * 0xbf58476d1ce4e5b9;
    bits = (bits ^ (bits >> 27)) * 0x94d049bb133111eb;
    return bits ^ (bits >> 31);
  }

  // A to Z, so that values compress as those of Kafka's tool do. Scales eight bytes at a time.
  std::string_view RandomLetters(std::size_t size) {
    constexpr std::uint64_t kEvenBytes = 0x00ff00ff00ff00ff;
    constexpr std::uint64_t kAllA = 0x4141414141414141;
    value_.resize(size + sizeof(std::uint64_t));
    char* const out = value_.data();
    for (std::size_t at = 0; at < size; at += sizeof(std::uint64_t)) {
      const std::uint64_t bits = NextRandom();
      const std::uint64_t even = (((bits & kEvenBytes) * 26) >> 8) & kEvenBytes;
      const std::uint64_t odd = (((bits >> 8) & kEvenBytes) * 26) & ~kEvenBytes;
      const std::uint64_t letters = kAllA + even + odd;
      std::memcpy(out + at, &letters, sizeof letters);
    }
    return {out, size};
  }

  const PerfOptions& options_;
  std::uint64_t state_;
  std::string key_;
  std::string value_;
};

// Threads: OnCompletion under the producer's mutex. A phase starts before its first record is sent,
// and the summary is printed after the flush.
class PerfReport {
 public:
  explicit PerfReport(const PerfOptions& options) : options_(options) {}

  void Start(TimePoint now) { total_ = window_ = PerfStats(now); }
  void StartSteadyState(TimePoint now) { steady_ = PerfStats(now); }

  void OnCompletion(std::span<const SentRecord> sent, const Failure* failure) {
    const TimePoint now = Now();
    for (const SentRecord& record : sent) {
      if (failure == nullptr) {
        Record(record, now);
      } else {
        has_failed_ = true;
        std::cerr << failure->ToString() + "\n";
      }
    }
    if (failure != nullptr || now - window_.start() < options_.reporting_interval) return;
    if (is_steady_ && !std::exchange(announced_steady_, true)) std::cout << "In steady state.\n";
    std::cout << window_.ProgressLine(now) << std::endl;
    window_ = PerfStats(now);
  }

  bool has_failed() const { return has_failed_; }

  void PrintSummary(TimePoint end) const {
    std::cout << total_.SummaryLine(end, "") << "\n";
    if (options_.warmup_count > 0) std::cout << steady_.SummaryLine(end, " steady state") << "\n";
  }

 private:
  void Record(const SentRecord& record, TimePoint now) {
    // Truncating both times, not their difference, keeps the average unbiased.
    const Milliseconds latency =
        std::chrono::floor<Milliseconds>(now) - std::chrono::floor<Milliseconds>(record.sent_at);
    total_.Record(latency.count(), record.value_size);
    if (options_.warmup_count > 0 && record.index >= options_.warmup_count) {
      if (!std::exchange(is_steady_, true)) window_ = PerfStats(steady_.start());
      steady_.Record(latency.count(), record.value_size);
    } else if (is_steady_) {
      return;
    }
    window_.Record(latency.count(), record.value_size);
  }

  const PerfOptions& options_;
  PerfStats total_{TimePoint()};
  PerfStats steady_{TimePoint()};
  PerfStats window_{TimePoint()};
  bool has_failed_ = false;
  bool is_steady_ = false;
  bool announced_steady_ = false;
};

// Sleeps until `count` records are due. As in Kafka, a rate of 0 blocks for ever.
void ThrottleTo(double rate, std::int64_t count, TimePoint start) {
  using Seconds = std::chrono::duration<double>;
  while (true) {
    const Seconds ahead = Seconds(static_cast<double>(count) / rate) - (Now() - start);
    if (ahead < Milliseconds(1)) return;
    std::this_thread::sleep_for(std::min(ahead, Seconds(60)));
  }
}

struct PerfResult {
  TimePoint start;
  TimePoint end;
  ProducerTotals totals;
};

PerfResult SendPerfRecords(const PerfOptions& options, const ClientConfig& config,
                           PerfReport& report) {
  Producer producer(config, options.topic, std::bind_front(&PerfReport::OnCompletion, &report));
  if (options.transaction_duration) producer.InitTransactions(config);
  RecordGenerator generator(options);
  const TimePoint start = Now();
  TimePoint transaction_start = start;
  report.Start(start);
  for (std::int64_t i = 0; i < options.record_count; ++i) {
    if (i == options.warmup_count) report.StartSteadyState(Now());
    producer.Send(generator.Generate(static_cast<std::uint64_t>(i)));
    if (options.transaction_duration &&
        Now() - transaction_start >= *options.transaction_duration) {
      producer.CommitTransaction();
      transaction_start = Now();
    }
    if (options.throughput >= 0) ThrottleTo(options.throughput, i + 1, start);
  }
  if (options.transaction_duration) producer.CommitTransaction();
  producer.Flush();
  return {start, Now(), producer.totals()};
}

void PrintProducerMetrics(const std::string& client_id, const PerfResult& result) {
  const double seconds = std::chrono::duration<double>(result.end - result.start).count();
  std::map<std::string, double> metrics;
  const auto add = [&](const std::string& name, std::size_t count, auto per) {
    metrics["producer-metrics:" + name + ":{client-id=" + client_id + "}"] =
        static_cast<double>(count) / static_cast<double>(per);
  };
  const auto add_meter = [&](const std::string& name, std::size_t count) {
    add(name + "-total", count, 1);
    add(name + "-rate", count, seconds);
  };
  const ProducerTotals& totals = result.totals;
  add_meter("batch-split", totals.splits);
  add_meter("outgoing-byte", totals.bytes);
  add_meter("record-error", totals.failed_records);
  add_meter("record-retry", totals.retried_records);
  add_meter("record-send", totals.records);
  add_meter("request", totals.requests);
  add("batch-size-avg", totals.bytes, totals.batches);
  add("compression-rate-avg", totals.bytes, totals.uncompressed_bytes);
  add("records-per-request-avg", totals.records, totals.requests);
  PrintMetrics(metrics);
}

}  // namespace
}  // namespace gneiss::tools::producer

namespace gneiss::tools {

int RunProducerPerfTest(const Arguments& arguments) {
  const producer::PerfOptions options = producer::ReadPerfOptions(arguments);
  const ClientConfig config(ClientKind::kProducer, options.settings);
  if (options.warmup_count > 0) {
    std::cout << "Warmup first " << options.warmup_count
              << " records. Steady state results will print after the complete test summary.\n";
  }
  std::cout.flush();
  producer::PerfReport report(options);
  const producer::PerfResult result = producer::SendPerfRecords(options, config, report);
  report.PrintSummary(result.end);
  if (options.print_metrics) producer::PrintProducerMetrics(config.String("client.id"), result);
  return report.has_failed() ? 1 : 0;
}

}  // namespace gneiss::tools
