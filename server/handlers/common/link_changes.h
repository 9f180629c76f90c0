// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <map>
#include <string>

#include <boost/asio/awaitable.hpp>

#include "protocol/messages/alter_configs.h"
#include "protocol/messages/incremental_alter_configs.h"
#include "server/cluster/controller/plan.h"
#include "server/metadata/topic_link.h"
#include "server/net/dispatch/request_context.h"

// What AlterConfigs and IncrementalAlterConfigs do about gneiss.upstream. The broker authorizes a
// change of mode and makes it in its own name, since Kafka's controllers know neither the config
// nor who may change it.
namespace gneiss::server {

using ModeChanges = std::map<std::string, UpstreamMode>;  // by topic

// Whether the client may set a link config of a topic that has the mode `from`; gives the new mode.
Checked<UpstreamMode> CheckLinkChange(const RequestContext& ctx, UpstreamMode from,
                                      const std::string& config, const std::string& value);

// On a controller: whether the request is a broker's, whose link configs are taken as they are.
bool IsFromBrokerToController(const RequestContext& ctx);

// Takes the link configs out of `request`, and moves resources with a forbidden one to `refused`.
ModeChanges TakeModeChanges(const RequestContext& ctx, protocol::AlterConfigsRequest& request,
                            protocol::AlterConfigsResponse& refused);
ModeChanges TakeModeChanges(const RequestContext& ctx,
                            protocol::IncrementalAlterConfigsRequest& request,
                            protocol::IncrementalAlterConfigsResponse& refused);

// AlterConfigs replaces all cluster-wide defaults: adds the link aliases and schema ids to keep
// them.
void KeepLinkAliases(const MetadataImage& image, protocol::AlterConfigsRequest& request);

boost::asio::awaitable<Checked<void>> ChangeMode(RequestContext& ctx, std::string topic,
                                                 UpstreamMode mode);

// Changes the modes of the topics whose other changes the controller has accepted.
template <class Response>
boost::asio::awaitable<void> ApplyModeChanges(RequestContext& ctx, const ModeChanges& changes,
                                              Response& response) {
  for (auto& result : response.responses) {
    if (result.resource_type != static_cast<std::int8_t>(ConfigResourceType::kTopic)) continue;
    const auto change = changes.find(result.resource_name);
    if (change == changes.end() || result.error_code != 0) continue;
    const Checked<void> changed = co_await ChangeMode(ctx, change->first, change->second);
    if (!changed) Refuse(result, changed.error());
  }
}

}  // namespace gneiss::server
