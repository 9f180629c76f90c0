// SPDX-License-Identifier: Apache-2.0
#include "engine/database/merge_failures.h"

#include <glog/logging.h>

#include "engine/files/unreadable_table.h"

namespace gneiss::engine {

void MergeFailures::OnBackgroundError(rocksdb::BackgroundErrorReason reason,
                                      rocksdb::Status* error) {
  if (reason != rocksdb::BackgroundErrorReason::kCompaction) return;
  if (!error->IsCorruption() && !TellsOfTable(*error)) return;
  LOG_EVERY_N(ERROR, 100) << "cannot merge files: one is damaged error=" << error->ToString();
  *error = rocksdb::Status::OK();
}

}  // namespace gneiss::engine
