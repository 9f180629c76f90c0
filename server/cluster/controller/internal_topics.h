// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include <boost/asio/awaitable.hpp>

#include "protocol/base/result.h"
#include "protocol/messages/create_topics.h"
#include "server/cluster/controller/controller.h"
#include "server/config/broker_config.h"
#include "server/metadata/metadata_image.h"

namespace gneiss::server {

// __consumer_offsets, __transaction_state and __share_group_state as Kafka creates them. Their
// replication is left to the controller's default, unless the broker's file states it or the
// controllers are Kafka's. None for every other name.
std::optional<protocol::CreateTopicsRequest::CreatableTopic> InternalTopic(
    const BrokerConfig& config, const MetadataImage& image, std::string_view name);

// Creates one topic on behalf of the broker itself.
boost::asio::awaitable<protocol::CreateTopicsResponse::CreatableTopicResult> SubmitTopic(
    Controller& controller, protocol::CreateTopicsRequest::CreatableTopic topic);

// Makes the internal topic unless it is there; when this returns, its partitions are served.
// Errors: kInvalidArgument for a name without settings, else why it could not be made.
boost::asio::awaitable<Status> EnsureInternalTopic(Controller& controller,
                                                   const BrokerConfig& config,
                                                   MetadataImagePtr image, std::string name);

}  // namespace gneiss::server
