// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <chrono>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <utility>

#include <boost/asio/awaitable.hpp>

#include "protocol/base/ids.h"
#include "protocol/base/mutex.h"
#include "protocol/base/result.h"
#include "server/base/limits.h"
#include "server/base/loops/await_callback.h"
#include "server/metadata/metadata_source.h"
#include "server/net/client/peer_connection.h"

namespace gneiss::server {

// PeerCalls makes calls to the other brokers of the cluster, which it finds in the metadata.
//
// Those to one broker are made one after the other, over one connection, on a thread that comes
// with the first of them and goes when there was none for a while. What waits for it is bounded.
// When the broker cannot be reached, all that wait for it fail: kResourceExhausted if they are too
// many, kNotFound if it is not registered, else the errors of PeerConnection. One that does not
// answer is waited for until the controllers have fenced it. Threads: any, except the destructor.
class PeerCalls {
 public:
  // What it stands on; all of it outlives this.
  struct Parts {
    MetadataSource& metadata;
    std::string listener;  // by which brokers find each other
    PeerOptions options;
    std::chrono::milliseconds idle_max = limits::kPeerIdleMax;
  };
  explicit PeerCalls(Parts parts);
  ~PeerCalls();

  // `done` runs once, on the broker's thread, or before this returns when the call is not made.
  template <class Response, class Request>
  void Send(BrokerId to, Request request, std::move_only_function<void(Result<Response>)> done) {
    Enqueue(to, [request = std::move(request),
                 done = std::move(done)](Result<PeerConnection*> connection) mutable {
      if (!connection) return done(std::unexpected(connection.error()));
      done((*connection)->template Call<Response>(request));
    });
  }
  template <client::TypedCall C>
  void Send(BrokerId to, C call, std::move_only_function<void(Result<typename C::Reply>)> done) {
    Enqueue(to, [call = std::move(call),
                 done = std::move(done)](Result<PeerConnection*> connection) mutable {
      if (!connection) return done(std::unexpected(connection.error()));
      done((*connection)->Call(call));
    });
  }
  template <class Response, class Request>
  boost::asio::awaitable<Result<Response>> Call(BrokerId to, Request request) {
    auto start = [this, to, request = std::move(request)](auto done) mutable {
      Send<Response>(to, std::move(request), std::move(done));
    };
    return AwaitCallback<Result<Response>>(std::move(start));
  }

  // For a caller that may block.
  client::Route To(BrokerId to);
  // Likewise, if it chooses its request by what the broker supports.
  Status WithConnection(BrokerId to, const std::function<Status(PeerConnection&)>& use);

  // Ends the calls under way; these, those that wait and later ones fail with kShuttingDown or as
  // their connection does.
  void Stop() EXCLUDES(mutex_);

 private:
  class Peer;
  using Job = std::move_only_function<void(Result<PeerConnection*>)>;

  void Enqueue(BrokerId to, Job job) EXCLUDES(mutex_);

  const Parts parts_;
  Mutex mutex_;
  std::map<BrokerId, std::unique_ptr<Peer>> peers_ GUARDED_BY(mutex_);  // none is ever taken out
  bool stopped_ GUARDED_BY(mutex_) = false;
};

}  // namespace gneiss::server
