// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstddef>
#include <functional>
#include <map>
#include <memory>
#include <utility>

#include "server/upstream/proxy/passed_write.h"
#include "server/upstream/proxy/proxy_parts.h"
#include "server/upstream/proxy/sender_pool.h"
#include "server/upstream/proxy/sequence_gate.h"

namespace gneiss::server {

// PassThrough sends the writes to caches and mirrors to upstream's partition leaders.
// Threads: any; only Stop blocks.
class PassThrough {
 public:
  explicit PassThrough(const ProxyParts& parts) : parts_(parts), senders_(parts.client) {}
  void Stop() { senders_.Stop(); }

  PromotionGate& promotions() { return promotions_; }

  // The batches of a connection reach upstream in the order of these calls.
  PassedWritePtr Send(PassedBatch batch, SharedBytes records, std::function<void()> wake);
  // For a promoted topic. False: an earlier batch of the producer was passed through and is not
  // acknowledged, so the client has to retry this one.
  bool MayAppendLocally(const PassedBatch& batch);

 private:
  // Null if there is none.
  const char* ReasonNotToSend(const Partition& partition, BrokerId leader) const;

  const ProxyParts& parts_;
  SequenceGate gate_;
  PromotionGate promotions_;
  SenderPool senders_;
};

}  // namespace gneiss::server
