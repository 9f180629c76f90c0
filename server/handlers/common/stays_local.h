// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string>
#include <string_view>
#include <utility>

#include "protocol/base/uuid.h"
#include "server/net/dispatch/request_context.h"

// Warnings about requests that a client may expect to reach the upstream cluster. Each is logged
// once, and names --proxy. Without an upstream they do nothing.
namespace gneiss::server {

bool HasUpstream(const RequestContext& ctx);

// Once for each API. `request_name` ends with "Request".
void WarnOfLocalRequest(const RequestContext& ctx, std::string_view request_name);
// Once for each API and linked topic.
void WarnOfLocalTopicChange(const RequestContext& ctx, const std::string& topic);
// For a write that passes through, if the topic is one of Kafka Streams' own.
void WarnOfStreamsState(const RequestContext& ctx, const std::string& topic, const Uuid& topic_id);
void WarnOfRefusedTransaction(const RequestContext& ctx, const std::string& topic);

// The handler H, for an API that never reaches upstream.
template <class H>
struct StaysLocal : H {
  static auto Handle(RequestContext& ctx, H::Request request) {
    WarnOfLocalRequest(ctx, H::Request::kName);
    return H::Handle(ctx, std::move(request));
  }
};

}  // namespace gneiss::server
