// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string>

#include "protocol/base/result.h"
#include "protocol/messages/create_topics.h"
#include "server/config/broker_config.h"
#include "server/metadata/metadata_image.h"

namespace gneiss::server {

// The internal dead-letter topic of `source`: one partition that takes a record of any size, with
// the replication of __share_group_state and the retention of `source`, but at least seven days.
protocol::CreateTopicsRequest::CreatableTopic NewInternalDeadLetterTopic(const BrokerConfig& config,
                                                                         const MetadataImage& image,
                                                                         const std::string& source);

// Fails if the topic could lose a copy, or show it to someone who may not read the source.
Status CheckInternalDeadLetterTopic(const BrokerConfig& config, const MetadataImage& image,
                                    const TopicImage& topic);

}  // namespace gneiss::server
