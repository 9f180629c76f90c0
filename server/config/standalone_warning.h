// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <optional>
#include <string>

#include "server/config/properties.h"

namespace gneiss::server {

// The warning for a standalone broker whose settings would make it a member of a cluster in Kafka.
// It is no error: a single broker may have the same settings.
std::optional<std::string> StandaloneWarning(const Properties& properties);

// Refuses such a broker if it also asks for more than one replica, and so expects other brokers.
Status CheckAloneByIntent(const Properties& properties);

}  // namespace gneiss::server
