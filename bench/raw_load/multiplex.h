// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <sys/epoll.h>
#include <unistd.h>

#include <span>
#include <vector>

#include "bench/raw_load/connection.h"
#include "bench/raw_load/run.h"

namespace gneiss::bench {

// Runs all clients on this thread, each with one request in flight. A Client has `connection`,
// `bool Send(Run&)`, which is false when the run is over, and `void Receive(Totals&)`.
template <class Client>
Totals Multiplex(std::vector<Client> clients, Run& run) {
  constexpr int kEpollTimeoutMs = 120'000;
  Totals totals;
  const int poller = epoll_create1(0);
  std::size_t pending = 0;
  for (Client& client : clients) {
    epoll_event event{.events = EPOLLIN, .data = {.ptr = &client}};
    if (epoll_ctl(poller, EPOLL_CTL_ADD, client.connection->descriptor(), &event) != 0) {
      Abort("epoll_ctl failed");
    }
    if (client.Send(run)) ++pending;
  }
  std::vector<epoll_event> events(clients.size());
  while (pending > 0) {
    const int ready =
        epoll_wait(poller, events.data(), static_cast<int>(events.size()), kEpollTimeoutMs);
    if (ready <= 0) Abort("no response");
    for (const epoll_event& event : std::span(events).first(static_cast<std::size_t>(ready))) {
      Client& client = *static_cast<Client*>(event.data.ptr);
      client.Receive(totals);
      if (!client.Send(run)) --pending;
    }
  }
  close(poller);
  return totals;
}

}  // namespace gneiss::bench
