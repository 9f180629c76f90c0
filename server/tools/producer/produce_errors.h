// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "server/tools/failure.h"

namespace gneiss::tools::producer {

// The exception of Java's producer for a topic's error in a Metadata or Produce response.
Failure TopicFailure(const std::string& topic, std::int16_t code,
                     const std::optional<std::string>& message);

}  // namespace gneiss::tools::producer
