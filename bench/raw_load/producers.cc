// SPDX-License-Identifier: Apache-2.0
#include "bench/raw_load/producers.h"

#include <sys/epoll.h>
#include <unistd.h>

#include <deque>
#include <memory>
#include <numeric>
#include <thread>

namespace gneiss::bench {
namespace {

constexpr int kEpollTimeoutMs = 120'000;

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

// Each producer has one request in flight.
Totals ProduceMultiplexed(std::vector<Producer> producers, Run& run) {
  Totals totals;
  const int poller = epoll_create1(0);
  std::size_t pending = 0;
  for (Producer& producer : producers) {
    epoll_event event{.events = EPOLLIN, .data = {.ptr = &producer}};
    if (epoll_ctl(poller, EPOLL_CTL_ADD, producer.connection->descriptor(), &event) != 0) {
      Abort("epoll_ctl failed");
    }
    if (producer.Send(run)) ++pending;
  }
  std::vector<epoll_event> events(producers.size());
  while (pending > 0) {
    const int ready =
        epoll_wait(poller, events.data(), static_cast<int>(events.size()), kEpollTimeoutMs);
    if (ready <= 0) Abort("Produce: no response");
    for (const epoll_event& event : std::span(events).first(static_cast<std::size_t>(ready))) {
      Producer& producer = *static_cast<Producer*>(event.data.ptr);
      producer.Receive(totals);
      if (!producer.Send(run)) --pending;
    }
  }
  close(poller);
  return totals;
}

}  // namespace

std::vector<Run::Task> Producers(const Leader& leader, const RequestShape& shape,
                                 std::size_t connections, std::size_t in_flight) {
  auto requests = std::make_shared<PreparedRequests>();
  requests->shape = shape;
  requests->batch = BuildBatch(shape);
  const std::size_t count = std::lcm(leader.partitions.size(), shape.batches) / shape.batches;
  for (std::size_t i = 0; i < count; ++i) {
    requests->frames.push_back(RequestFrame(BuildProduce(leader, shape, requests->batch, i)));
  }
  std::vector<Producer> producers;
  for (std::size_t i = 0; i < connections; ++i) {
    producers.push_back(
        {std::make_shared<Connection>(leader.endpoint), requests, i * count / connections});
  }
  // One thread for all saves a context switch per request. With more in flight a send may block,
  // and would delay the other connections.
  if (in_flight == 1 && connections > 1) return {std::bind_front(ProduceMultiplexed, producers)};
  std::vector<Run::Task> tasks;
  for (const Producer& producer : producers) {
    tasks.emplace_back(std::bind_front(ProducePipelined, producer, in_flight));
  }
  return tasks;
}

Run::Task PacedProducer(const Leader& leader, const RequestShape& shape,
                        double requests_per_second) {
  const auto interval = std::chrono::duration_cast<SteadyClock::duration>(
      std::chrono::duration<double>(1 / requests_per_second));
  return [=, connection = std::make_shared<Connection>(leader.endpoint)](Run& run) {
    Totals totals;
    SteadyClock::time_point due = SteadyClock::now();
    for (std::size_t number = 0;; ++number) {
      due += interval;
      const SharedBytes batch = BuildBatch(shape, {}, due);
      if (!run.Admit(RequestBytes(shape, batch))) break;
      const std::string frame = RequestFrame(BuildProduce(leader, shape, batch, number));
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
