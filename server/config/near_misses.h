// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string>
#include <string_view>

#include "server/metadata/topic_config.h"

// Which settings protect records or restrict clients, and which wrong names are meant to be one of
// them. Threads: any.
namespace gneiss::server {

// A setting for durability, retention or access without which a node silently protects less. Keys
// and passwords are none: their absence makes something fail.
bool IsRestriction(std::string_view name);

// The restriction, or the setting of TLS or SASL, that a name which is no setting was probably
// meant to be; "" if there is none.
std::string ProtectionMeantBy(std::string_view name);

// Whether `name` with `value` would change nothing that matters in `settings`.
bool IsInEffect(std::string_view name, std::string_view value, const ConfigMap& settings);

}  // namespace gneiss::server
