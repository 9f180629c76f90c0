// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <vector>

#include <boost/asio/awaitable.hpp>

#include "server/handlers/produce_batch.h"
#include "server/net/dispatch/request_context.h"
#include "server/net/dispatch/request_wakeup.h"
#include "server/upstream/proxy/passed_write.h"

// Produce for topics that are or were linked to the upstream cluster.
namespace gneiss::server {

inline bool IsPassedThrough(const ProduceBatch& batch) {
  return batch.partition->config->link.IsCopy();
}

// False: the link forbids this write, and its response says why.
bool CheckLinkedWrite(const RequestContext& ctx, const ProduceBatch& batch);

// Rejects, for the client to retry, the validated batches for a promoted topic that would overtake
// a pass-through write.
void DropOvertaking(const RequestContext& ctx, std::vector<ProduceBatch>& batches);

// PassedWrites is the part of a request that goes to upstream. Threads: the request's loop.
class PassedWrites {
 public:
  PassedWrites(RequestContext& ctx, const protocol::ProduceRequest& request);
  ~PassedWrites();
  PassedWrites(const PassedWrites&) = delete;
  PassedWrites& operator=(const PassedWrites&) = delete;

  // Waits while a promotion holds writes back; their partitions may be local afterwards. The
  // request's timeout does not apply, or the next request would overtake it.
  boost::asio::awaitable<void> Admit(std::vector<ProduceBatch>& batches);
  // Takes the validated batches of caches and mirrors out of `batches`, and fixes their order.
  boost::asio::awaitable<void> Send(std::vector<ProduceBatch>& batches);
  // Fills in their responses.
  boost::asio::awaitable<void> AwaitResults();

 private:
  struct Pending {
    PassedWritePtr write;
    ProduceAnswer* answer = nullptr;
  };
  bool TryToAdmit(std::vector<ProduceBatch>& batches);
  TimePoint Deadline() const;
  bool TakeResult(const Pending& pending) const;

  RequestContext& ctx_;
  const std::int16_t acks_;
  const std::chrono::milliseconds timeout_;
  const std::shared_ptr<RequestWakeup> wakeup_ = std::make_shared<RequestWakeup>();
  std::map<const ProduceAnswer*, std::shared_ptr<PromotionGate::Pass>> passes_;
  std::vector<Pending> pending_;
};

}  // namespace gneiss::server
