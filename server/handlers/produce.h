// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <memory>

#include <boost/asio/awaitable.hpp>

#include "protocol/messages/produce.h"
#include "server/net/dispatch/pending_response.h"
#include "server/net/dispatch/request_context.h"
#include "server/net/dispatch/version_range.h"

namespace gneiss::server {

// Produce (key 0), versions 3-13. Advertised from 0 on: old librdkafka wants to see that.
//   Appends one record batch to each partition named. All batches are validated before the first
//   is enqueued; those that pass are enqueued in the order of the request, in one go, and only then
//   a following Produce of the connection is let in: so a producer that pipelines keeps its order.
//   acks 1 is answered when the batch is written here, acks -1 when all in-sync replicas have it,
//   which is the same where there is no other one. acks 0 gets no answer; an error closes the
//   connection, which makes the client refresh its metadata.
//   TimeoutMs bounds the wait for other replicas alone: a batch that is handed to the log is
//   answered as it turns out there.
//   acks -1 is refused while fewer replicas than min.insync.replicas are in sync.
//   v5 log start offset, v7 zstd, v8 record errors and messages, v9 flexible, v10 leader hints,
//   v11 and v12 transaction codes, v13 topic ids.
//   The first batch of a transaction in a partition is appended once its coordinator says that the
//   partition is part of it: up to v11 the client has added it, from v12 on that is done here.
//   A partition that is named twice in a topic is written and answered once, by its last entry.
struct ProduceHandler {
  static constexpr ApiKey kKey = ApiKey::kProduce;
  static constexpr VersionRange kVersions{3, 13};
  using Request = protocol::ProduceRequest;
  using Response = protocol::ProduceResponse;
  static boost::asio::awaitable<Response> Handle(RequestContext& ctx, Request request);
  // Takes a request that needs no transaction coordinator, storage thread or work loop.
  static std::unique_ptr<PendingResponse> TryBegin(RequestContext& ctx, wire::Reader in);
};

}  // namespace gneiss::server
