// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string>
#include <vector>

#include <boost/asio/awaitable.hpp>

#include "protocol/messages/create_topics.h"
#include "server/cluster/controller/controller.h"
#include "server/config/topic_defaults.h"
#include "server/net/dispatch/request_context.h"
#include "server/upstream/topics/topic_lookup.h"

// How clients find and create topics on a broker that may have an upstream cluster.
namespace gneiss::server {

// Whether a new topic of this name would be a cache or a mirror.
bool IsNameOfCopy(const RequestContext& ctx, const std::string& name);

// Whether the client's requests for metadata look for new topics upstream.
bool LooksUpstream(const RequestContext& ctx);

// Adds the name if it is a missing copy that the client may describe. True: it was added.
bool AddIfMissingCopy(const RequestContext& ctx, const std::string& name, TopicLookup& lookup);

// Creates the copies of the topics that upstream has. Waits for 2 seconds at most.
// REQUIRES: LooksUpstream.
boost::asio::awaitable<TopicErrors> LookUpUpstream(RequestContext& ctx, TopicLookup lookup);

// CreateTopics for a client that is authorized: creates copies upstream, and the other topics here
// with their mode. `defaults` replace -1 in the latter.
boost::asio::awaitable<protocol::CreateTopicsResponse> CreateLocalOrLinked(
    RequestContext& ctx, ControllerRequest who, protocol::CreateTopicsRequest request,
    TopicDefaults defaults = {});

}  // namespace gneiss::server
