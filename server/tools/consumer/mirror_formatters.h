// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string>

#include "server/tools/consumer/completed_fetch.h"

namespace gneiss::tools::consumer {

// The formatters for MirrorMaker's internal topics. Each appends a line, or throws Failure for a
// malformed record.
void FormatMirrorCheckpoint(const ConsumerRecord& record, std::string& out);
void FormatMirrorHeartbeat(const ConsumerRecord& record, std::string& out);
void FormatMirrorOffsetSync(const ConsumerRecord& record, std::string& out);

}  // namespace gneiss::tools::consumer
