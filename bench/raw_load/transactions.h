// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string>

#include "bench/raw_load/produce_requests.h"
#include "bench/raw_load/run.h"
#include "bench/raw_load/topic.h"

namespace gneiss::bench {

// Fills a topic for read_committed readers. A transaction writes ten batches to each of the
// leader's partitions, and every fifth one is aborted. `shape.batches` is ignored.
Run::Task TransactionalProducer(const Leader& leader, RequestShape shape,
                                const std::string& transactional_id);

}  // namespace gneiss::bench
