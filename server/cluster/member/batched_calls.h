// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <deque>
#include <functional>
#include <map>
#include <set>
#include <utility>
#include <vector>

#include <glog/logging.h>

#include "protocol/base/mutex.h"
#include "protocol/base/result.h"
#include "server/cluster/member/peer_calls.h"

namespace gneiss::server {

// BatchedCalls asks other brokers for many things in few calls: what is to be asked of a broker
// while a call to it is under way goes with the next. `Batch` says how a request is put together:
//   using Request, Response;    // of the API
//   using Asked, Answered;      // one element of each
//   static std::vector<Asked>& Of(Request&);    static std::vector<Answered>& Of(Response&);
//   static Key KeyOf(const Asked&);             static Key KeyOf(const Answered&);
// An answer is found by its key, so what has the same one goes into different calls.
// Threads: any.
template <class Batch>
class BatchedCalls {
 public:
  using Request = typename Batch::Request;
  using Response = typename Batch::Response;
  using Asked = typename Batch::Asked;
  using Answered = typename Batch::Answered;
  using Done = std::move_only_function<void(Result<Answered>)>;

  // `peers` is stopped before this ends.
  explicit BatchedCalls(PeerCalls& peers) : peers_(peers) {}

  // `done` runs once, as that of PeerCalls::Send does.
  void Ask(BrokerId peer, Asked asked, Done done) EXCLUDES(mutex_) {
    {
      const MutexLock lock(mutex_);
      Line& line = lines_[peer];
      line.waiting.push_back({std::move(asked), std::move(done)});
      if (std::exchange(line.is_busy, true)) return;
    }
    SendNext(peer);
  }

 private:
  using Key = decltype(Batch::KeyOf(std::declval<const Asked&>()));
  struct Waiting {
    Asked asked;
    Done done;
  };
  struct Line {
    bool is_busy = false;  // a call is under way
    std::deque<Waiting> waiting;
  };
  using Callers = std::map<Key, Done>;

  void SendNext(BrokerId peer) EXCLUDES(mutex_) {
    Request request;
    Callers callers = TakeBatch(peer, request);
    if (callers.empty()) return;
    peers_.Send<Response>(
        peer, std::move(request),
        [this, peer, callers = std::move(callers)](Result<Response> response) mutable {
          if (!response) FailWaiting(peer, response.error());
          Tell(std::move(callers), std::move(response));
          SendNext(peer);
        });
  }

  // Nobody: nothing waits, and the next to come makes the call.
  Callers TakeBatch(BrokerId peer, Request& request) EXCLUDES(mutex_) {
    const MutexLock lock(mutex_);
    Line& line = lines_[peer];
    CHECK(line.is_busy) << "only the owner of the call in flight takes the next batch";
    Callers callers;
    std::deque<Waiting> later;
    for (Waiting& one : line.waiting) {
      const Key key = Batch::KeyOf(one.asked);
      if (callers.size() >= limits::kAskedPerPeerCallMax || callers.contains(key)) {
        later.push_back(std::move(one));
        continue;
      }
      callers.emplace(key, std::move(one.done));
      Batch::Of(request).push_back(std::move(one.asked));
    }
    line.waiting = std::move(later);
    line.is_busy = !callers.empty();
    return callers;
  }

  static void Tell(Callers callers, Result<Response> response) {
    if (response) {
      for (Answered& answered : Batch::Of(*response)) {
        const auto caller = callers.find(Batch::KeyOf(answered));
        if (caller == callers.end()) continue;
        Done done = std::move(caller->second);
        callers.erase(caller);
        done(std::move(answered));
      }
    }
    const Error error = response ? Error{Errc::kInternal, "missing from the broker's response"}
                                 : std::move(response.error());
    for (auto& [key, done] : callers) done(std::unexpected(error));
  }

  // The broker cannot be reached: whoever waits is told at once.
  void FailWaiting(BrokerId peer, const Error& error) EXCLUDES(mutex_) {
    std::deque<Waiting> failed;
    {
      const MutexLock lock(mutex_);
      failed.swap(lines_[peer].waiting);
    }
    for (Waiting& one : failed) one.done(std::unexpected(error));
  }

  PeerCalls& peers_;
  Mutex mutex_;
  std::map<BrokerId, Line> lines_ GUARDED_BY(mutex_);
};

}  // namespace gneiss::server
