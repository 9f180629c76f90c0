// SPDX-License-Identifier: Apache-2.0
#include "server/handlers/common/replica_wait.h"

#include <utility>

namespace gneiss::server {

ReplicaWait::ReplicaWait(RequestContext& ctx)
    : ctx_(ctx), timer_(ctx.executor()), appends_(std::make_shared<Appends>()) {}

ReplicaWait::~ReplicaWait() { ctx_.OnClose({}); }

engine::AppendDone ReplicaWait::Guard(engine::AppendDone done) {
  auto append = std::make_shared<Append>(std::move(done));
  appends_->push_back(append);
  return [append = std::move(append)](Result<engine::AppendResult> result) {
    append->Call(std::move(result));
  };
}

void ReplicaWait::Begin(std::chrono::milliseconds time) {
  timer_.expires_after(time);
  timer_.async_wait([appends = appends_](const boost::system::error_code& cancelled) {
    if (!cancelled) End(*appends);
  });
  ctx_.OnClose([appends = appends_] { End(*appends); });
}

void ReplicaWait::End(const Appends& appends) {
  for (const std::shared_ptr<Append>& append : appends) {
    append->Call(Fail(Errc::kTimedOut, "not yet replicated to the ISR"));
  }
}

}  // namespace gneiss::server
