// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <map>

#include "protocol/base/mutex.h"
#include "protocol/base/worker.h"
#include "server/net/client/calls/produce.h"
#include "server/upstream/client/upstream_client.h"
#include "server/upstream/proxy/passed_write.h"

namespace gneiss::server {

// ProduceSender pipelines pass-through writes to one upstream broker, in order, on a connection and
// a thread of its own. Queued batches of different partitions share a request. It never retries.
// Threads: any.
class ProduceSender {
 public:
  ProduceSender(UpstreamClient& client, BrokerId broker);
  ~ProduceSender();  // completes all writes

  // False: the queue is full.
  bool Enqueue(const PassedWritePtr& write) EXCLUDES(mutex_);

 private:
  using Writes = std::map<TopicPartition, PassedWritePtr>;
  struct SentRequest {
    Writes writes;
    client::Produce call;  // in the order of `writes`
  };

  void Run();
  bool CanSend() const EXCLUDES(mutex_);
  Writes TakeQueued() EXCLUDES(mutex_);
  void SendNext();
  void ReceiveNext();
  PassedResult ForClient(const std::string& topic, PassedResult result);
  void FailAll(const Writes& writes, const PassedResult& result);
  void FailInFlight();
  void FailQueued();

  UpstreamClient& client_;
  UpstreamConnection connection_;
  std::deque<SentRequest> in_flight_;

  mutable Mutex mutex_;
  std::deque<PassedWritePtr> queue_ GUARDED_BY(mutex_);
  std::size_t queued_bytes_ GUARDED_BY(mutex_) = 0;
  Worker worker_{"upstream-pass"};
};

}  // namespace gneiss::server
