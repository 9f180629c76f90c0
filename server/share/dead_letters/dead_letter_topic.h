// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string>
#include <string_view>

#include "server/base/text.h"
#include "server/cluster/controller/topic_name.h"
#include "server/config/effective_config.h"

namespace gneiss::server {

inline constexpr char kDlqTopicConfig[] = "errors.deadletterqueue.topic.name";

// Fails if this broker would never write dead letters to a topic of that name.
inline Status CheckDeadLetterTopicName(const BrokerConfig& config, const MetadataImage& image,
                                       std::string_view name) {
  constexpr char kPrefixConfig[] = "errors.deadletterqueue.topic.name.prefix";
  const std::string prefix = BrokerSettingInForce(config, image, kPrefixConfig);
  if (name.starts_with(Trim(prefix)) && !name.starts_with("__")) return CheckTopicName(name);
  return Fail(Errc::kInvalidArgument,
              std::string(kDlqTopicConfig) + "=" + Quotable(name) +
                  " must not be an internal topic, and must start with the broker's " +
                  kPrefixConfig + "=" + prefix);
}

}  // namespace gneiss::server
