// SPDX-License-Identifier: Apache-2.0
#include "server/net/handshake_step.h"

#include <exception>
#include <utility>

namespace gneiss::server {

asio::awaitable<Status> StepHandshake(WorkQueue& logins, TlsStream& tls, std::string listener,
                                      std::shared_ptr<const ClientPresence> client) {
  // With TLS 1.3 a client may have sent its last step and a Produce with acks=0, and left.
  const bool has_begun = tls.has_responded();
  Claim claim{.lane = "listener=" + listener,
              .client = has_begun ? nullptr : std::move(client),
              .is_continuation = has_begun};
  // Not by WorkQueue::Run: in a storm most steps are dropped, and an exception costs more than
  // that.
  Status done = Fail(Errc::kShuttingDown, "closed");
  co_await Suspend([&](Resume resume) {
    logins.Submit(
        {std::move(claim), [&done, &tls, resume = std::move(resume)](bool is_dropped) mutable {
           try {
             if (!is_dropped) done = tls.Handshake();
           } catch (const std::exception&) {  // out of memory: the connection is closed
           }
           resume();
         }});
  });
  co_return done;
}

}  // namespace gneiss::server
