// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstddef>
#include <functional>
#include <map>
#include <memory>
#include <utility>

#include "protocol/base/mutex.h"
#include "server/upstream/proxy/passed_write.h"
#include "server/upstream/proxy/proxy_parts.h"
#include "server/upstream/proxy/sequence_gate.h"

namespace gneiss::server {

class ProduceSender;

// PassThrough sends the writes to caches and mirrors to upstream's partition leaders.
// Threads: any; only Stop blocks.
class PassThrough {
 public:
  explicit PassThrough(const ProxyParts& parts);
  ~PassThrough();
  void Stop() EXCLUDES(mutex_);

  // The batches of a producer reach upstream in the order of these calls.
  PassedWritePtr Send(PassedBatch batch, SharedBytes records, std::function<void()> wake);
  // For a promoted topic. False: an earlier batch of the producer was passed through and is not
  // acknowledged, so the client has to retry this one.
  bool MayAppendLocally(const PassedBatch& batch);

 private:
  // Null if there is none.
  const char* ReasonNotToSend(const Partition& partition, BrokerId leader) const;
  bool Enqueue(BrokerId leader, const PassedWritePtr& write) EXCLUDES(mutex_);

  const ProxyParts& parts_;
  SequenceGate gate_;
  Mutex mutex_;
  bool is_stopped_ GUARDED_BY(mutex_) = false;
  std::map<std::pair<BrokerId, std::size_t>, std::unique_ptr<ProduceSender>> senders_
      GUARDED_BY(mutex_);
};

}  // namespace gneiss::server
