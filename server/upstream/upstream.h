// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <memory>

namespace gneiss::server {

class Broker;
class CopyReads;
class CopySource;
class Forwarder;
class LedLinks;
class LinkedTopics;
class Mirror;
class OffsetsClient;
class PeerCalls;
class Proxy;
class UpstreamClient;
struct UpstreamConfig;

// Upstream is the composition root of everything that talks to the upstream cluster. A broker has
// one only if upstream.bootstrap.servers is set. Neither starting nor stopping waits for upstream.
// Threads: the accessors any, the rest the owner's.
class Upstream {
 public:
  // The arguments outlive this, and this outlives the last metadata change. `peers` is null on a
  // standalone broker.
  Upstream(UpstreamConfig config, Broker& broker, OffsetsClient& offsets, PeerCalls* peers);
  ~Upstream();

  void Start();
  // Joins all threads, and completes the requests that wait for upstream. Idempotent.
  // REQUIRES: calls to `offsets` and to other nodes no longer block.
  void Stop();

  UpstreamClient& client() const { return *client_; }
  LinkedTopics& topics() const { return *topics_; }
  Proxy& proxy() const { return *proxy_; }
  CopySource& copies() const;

 private:
  // In order of construction.
  std::unique_ptr<UpstreamClient> client_;
  std::unique_ptr<Mirror> mirror_;
  std::unique_ptr<Proxy> proxy_;
  std::unique_ptr<CopyReads> copies_;
  std::unique_ptr<LinkedTopics> topics_;
  std::unique_ptr<Forwarder> forwarder_;
  std::unique_ptr<LedLinks> led_;
  bool is_running_ = false;
};

}  // namespace gneiss::server
