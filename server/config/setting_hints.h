// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "server/metadata/topic_config.h"

namespace gneiss::server {

// The one replica.selector.class that is built in.
inline constexpr std::string_view kRackAwareSelector =
    "org.apache.kafka.common.replica.RackAwareReplicaSelector";

// What the operator should know about settings of a broker that do nothing: a line for each name
// that nobody knows, with the one that was probably meant, and one line for all that Kafka no
// longer has. Threads: any.
std::vector<std::string> SettingHints(const ConfigMap& settings);

// Whether this broker or Kafka has, or has had, a setting of this name.
bool IsSettingName(std::string_view name);
// The broker setting that was probably meant by another name; "" if there is no guess.
std::string_view SettingMeantBy(std::string_view name);

// What in `value` people take for no part of it: a comment, quotation marks, a place to fill in.
// The end of a sentence; "" if there is nothing of the kind.
std::string_view MistakenPart(std::string_view value);

// The same for a data directory, also with what only a shell would expand.
std::string_view MistakenDirectory(std::string_view path);

// Whether a property is no setting but may be a part of a secret, so that it is shown nowhere.
bool IsStrayLine(std::string_view name, std::string_view value);

}  // namespace gneiss::server
