// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "server/internal_client/request_sender.h"
#include "server/net/dispatch/api_table.h"
#include "server/security/authorizer/access.h"

namespace gneiss::server {

// A request for another broker. The connection has this broker's principal, so the request goes in
// an Envelope, and the other broker authorizes the client. Kafka's brokers and older ones of ours
// accept no Envelope: they get a plain request, and only if `access` allows the client everything.
struct RemoteRequest {
  const ClientIdentity& client;
  const Access& access;
  const ServedApi& api;
  const RequestToSend& request;
};

// Blocks.
Result<ResponseBody> SendToPeer(PeerCalls& peers, BrokerId to, const RemoteRequest& remote);

}  // namespace gneiss::server
