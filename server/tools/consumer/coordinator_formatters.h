// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string>

#include "server/tools/consumer/completed_fetch.h"

namespace gneiss::tools::consumer {

// The formatters for the internal topics of the coordinators. Like Kafka's, they append JSON
// without a line end, skip records of other types, and throw Failure for malformed ones.
void FormatOffsetCommit(const ConsumerRecord& record, std::string& out);
void FormatGroupMetadata(const ConsumerRecord& record, std::string& out);
void FormatShareGroup(const ConsumerRecord& record, std::string& out);
void FormatShareGroupState(const ConsumerRecord& record, std::string& out);
void FormatTransactionLog(const ConsumerRecord& record, std::string& out);

// The format of Kafka 3: [group,topic,0]::OffsetAndMetadata(offset=1, ...)
void FormatOffsetCommitAsText(const ConsumerRecord& record, std::string& out);

}  // namespace gneiss::tools::consumer
