// SPDX-License-Identifier: Apache-2.0
// A Java broker looks the leader up in the log's last VotersRecord, so each leader begins its epoch
// with one. Consensus does not depend on these records.
#pragma once

#include <vector>

#include "protocol/base/shared_bytes.h"
#include "protocol/messages/data/voters_record.h"

namespace gneiss::server {

// Those in the first of `batches`, up to any invalid record.
std::vector<protocol::VotersRecord> VotersRecordsIn(const SharedBytes& batches);

// The records to append after `last`, which is empty if the log has none. They end with `next` and
// change one voter at a time: older Java brokers fail on a larger change.
std::vector<protocol::VotersRecord> VoterSetSteps(protocol::VotersRecord last,
                                                  const protocol::VotersRecord& next);

}  // namespace gneiss::server
