// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <map>
#include <memory>

#include "engine/api/partition_log.h"

namespace gneiss::server::remote {

using RestoredLogs = std::map<TopicPartition, std::shared_ptr<engine::PartitionLog>>;

// A detached data directory has transactions of its own, whose producer epochs the restored logs
// may have passed. Aborts the open ones and empties their coordinator's logs. Blocks.
Status ForgetTransactions(const RestoredLogs& logs);

// Lowers the committed offsets that are beyond the end of one of `logs`, since their groups would
// skip new records. Blocks until that is fsynced. REQUIRES: the logs of __consumer_offsets lead.
Status LowerGroupOffsets(const RestoredLogs& logs);

}  // namespace gneiss::server::remote
