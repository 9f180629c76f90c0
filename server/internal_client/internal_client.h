// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <utility>

#include <functional>
#include "protocol/base/ids.h"
#include "protocol/base/result.h"
#include "server/internal_client/request_sender.h"
#include "server/net/client/channel.h"

namespace gneiss::server {

// InternalClient is a blocking Kafka client inside the broker. Its requests go through the real
// handlers, so ACLs and quotas apply to its identity as they do to a connected client.
//
// Kafka's error codes are in the response. Errors of the call: kResourceExhausted while the client
// is throttled, kShuttingDown, kUnsupportedVersion, and those of PeerCalls.
// Threads: any but an event loop. Cheap to copy; the sender outlives all copies.
class InternalClient {
 public:
  InternalClient(RequestSender& sender, ClientIdentity identity)
      : sender_(&sender), identity_(std::move(identity)) {}

  // Any broker of the cluster, including this one.
  client::Route To(BrokerId broker) const {
    return client::Route(std::bind_front(&RequestSender::Send, sender_, identity_, broker));
  }
  client::Route ToSelf() const { return To(sender_->self()); }

 private:
  RequestSender* sender_;
  ClientIdentity identity_;
};

}  // namespace gneiss::server
