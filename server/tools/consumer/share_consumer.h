// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <memory>
#include <string>

#include "server/tools/client_config.h"
#include "server/tools/consumer/record_source.h"

namespace gneiss::tools::consumer {

enum class AcknowledgeType : std::int8_t { kGap = 0, kAccept = 1, kRelease = 2, kReject = 3 };

// A share consumer of one topic that acknowledges processed records with `type`. It has no threads:
// Poll heartbeats and fetches from the leaders in turn. Destroying it sends the last
// acknowledgements, releases the other records and leaves the group. Throws Failure.
std::unique_ptr<RecordSource> MakeShareConsumer(const ClientConfig& config, std::string topic,
                                                AcknowledgeType type);

}  // namespace gneiss::tools::consumer
