// SPDX-License-Identifier: Apache-2.0
#include "bench/raw_load/producers.h"

#include <algorithm>
#include <cmath>
#include <deque>
#include <memory>
#include <numeric>
#include <random>
#include <thread>

#include "bench/raw_load/multiplex.h"

namespace gneiss::bench {
namespace {

// One round of requests over all partitions of a leader.
struct PreparedRequests {
  RequestShape shape;
  SharedBytes batch;
  std::vector<std::string> frames;
};

struct Producer {
  std::shared_ptr<Connection> connection;
  std::shared_ptr<const PreparedRequests> requests;
  std::size_t next = 0;

  // False when the run is over.
  bool Send(Run& run) {
    if (!run.Admit(RequestBytes(requests->shape, requests->batch))) return false;
    connection->Send(requests->frames[next++ % requests->frames.size()]);
    return true;
  }
  void Receive(Totals& totals) const {
    ReceiveAck(*connection, requests->shape, requests->batch, totals);
  }
};

Totals ProducePipelined(Producer producer, std::size_t in_flight, Run& run) {
  Totals totals;
  for (std::deque<SteadyClock::time_point> sent;; sent.pop_front()) {
    while (sent.size() < in_flight) {
      const auto now = SteadyClock::now();
      if (!producer.Send(run)) break;
      sent.push_back(now);
    }
    if (sent.empty()) return totals;
    producer.Receive(totals);
    totals.latencies.push_back(SteadyClock::now() - sent.front());
  }
}

// Replaces the request's partitions by distinct random ones.
void DrawPartitions(const Leader& leader, double skew, std::mt19937& random,
                    protocol::ProduceRequest& request) {
  auto& entries = request.topic_data.front().partition_data;
  const std::size_t count = leader.partitions.size();
  for (auto entry = entries.begin(); entry != entries.end(); ++entry) {
    const double share = std::pow(std::uniform_real_distribution()(random), skew);
    auto at = static_cast<std::size_t>(share * static_cast<double>(count));
    do {
      entry->index = leader.partitions[at++ % count].index;
    } while (std::any_of(entries.begin(), entry,
                         [&](const auto& other) { return other.index == entry->index; }));
  }
}

}  // namespace

std::vector<Run::Task> Producers(const Leader& leader, const RequestShape& shape,
                                 std::size_t connections, std::size_t in_flight) {
  auto requests = std::make_shared<PreparedRequests>();
  requests->shape = shape;
  requests->batch = BuildBatch(shape);
  const std::size_t count = std::lcm(leader.partitions.size(), shape.batches) / shape.batches;
  for (std::size_t i = 0; i < count; ++i) {
    protocol::ProduceRequest request = BuildProduce(leader, shape, requests->batch, i);
    // A branch predictor learns how to decompress a single batch. The sizes differ by about 1 %.
    if (shape.codec != records::Codec::kNone) {
      for (auto& entry : request.topic_data.front().partition_data)
        entry.records = wire::Records(BuildBatch(shape));
    }
    requests->frames.push_back(RequestFrame(request));
  }
  std::vector<Producer> producers;
  for (std::size_t i = 0; i < connections; ++i) {
    producers.push_back(
        {std::make_shared<Connection>(leader.endpoint), requests, i * count / connections});
  }
  // One thread for all saves a context switch per request. With more in flight a send may block,
  // and would delay the other connections.
  if (in_flight == 1 && connections > 1) return {std::bind_front(Multiplex<Producer>, producers)};
  std::vector<Run::Task> tasks;
  for (const Producer& producer : producers) {
    tasks.emplace_back(std::bind_front(ProducePipelined, producer, in_flight));
  }
  return tasks;
}

Run::Task PacedProducer(const Leader& leader, const RequestShape& shape, double requests_per_second,
                        std::optional<RandomPartitions> drawn) {
  const auto interval = std::chrono::duration_cast<SteadyClock::duration>(
      std::chrono::duration<double>(1 / requests_per_second));
  return [=, connection = std::make_shared<Connection>(leader.endpoint)](Run& run) {
    Totals totals;
    SteadyClock::time_point due = SteadyClock::now();
    std::mt19937 random(drawn ? drawn->seed : 0);
    if (drawn) due += interval * static_cast<int>(random() % 1000) / 1000;  // not all in step
    for (std::size_t number = 0;; ++number) {
      due += interval;
      const SharedBytes batch = BuildBatch(shape, {}, due);
      if (!run.Admit(RequestBytes(shape, batch))) break;
      protocol::ProduceRequest request = BuildProduce(leader, shape, batch, number);
      if (drawn) DrawPartitions(leader, drawn->skew, random, request);
      const std::string frame = RequestFrame(request);
      std::this_thread::sleep_until(due);
      connection->Send(frame);
      ReceiveAck(*connection, shape, batch, totals);
      totals.latencies.push_back(SteadyClock::now() - due);
    }
    // Requests that were due and never sent have waited at least until now.
    for (const auto now = SteadyClock::now(); due < now; due += interval) {
      totals.latencies.push_back(now - due);
    }
    return totals;
  };
}

}  // namespace gneiss::bench
