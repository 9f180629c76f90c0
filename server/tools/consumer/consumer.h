// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <memory>
#include <optional>
#include <span>
#include <vector>

#include "server/tools/consumer/consumer_state.h"
#include "server/tools/consumer/record_source.h"

namespace gneiss::tools::consumer {

// Consumer is the Kafka consumer of the tools, configured like Java's. Without a group.id it reads
// all partitions of its subscription. Only acknowledged records are committed.
// Threads: one. Its workers are not joined, so the process has to end with ExitProcess.
class Consumer final : public RecordSource {
 public:
  // Throws Failure for invalid settings.
  Consumer(const ClientConfig& config, Subscription subscription);
  ~Consumer() override { Close(); }
  Consumer(const Consumer&) = delete;
  Consumer& operator=(const Consumer&) = delete;

  std::span<const ConsumerRecord> Poll(milliseconds wait) override;
  void Acknowledge(std::size_t count) override;
  std::optional<std::string> WhyNotAtEnd() const override;
  // Commits and leaves the group. It waits 30 s at most.
  bool Close() override;

  ConsumerMetrics Metrics() const;

 private:
  bool AwaitReader(steady_clock::time_point end);
  void LogWarnings();

  std::shared_ptr<ConsumerState> state_;
  FetchReader::Options read_options_;
  std::optional<FetchReader> reader_;
  std::vector<ConsumerRecord> records_;
};

// Ends the process with `code`, or with that of a stop signal. It skips static destructors, since a
// worker may still be in a TLS handshake or a name lookup, which cannot be interrupted.
[[noreturn]] void ExitProcess(int code);

}  // namespace gneiss::tools::consumer
