// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <filesystem>
#include <memory>
#include <vector>

#include "protocol/base/result.h"

namespace rocksdb {
class FileSystem;
}

namespace gneiss::engine {

// Has RocksDB ingest the segments that a stopped or killed broker has left. It does not know the
// configs of topics or the state of other replicas, so it decides nothing: a partition that has
// lost records, or a damaged store, is left for the broker's next start, and is an error here.
// Errors are sentences for an operator. Without `files`, the machine's file system is used.
Status FlushStoppedStores(const std::vector<std::filesystem::path>& data_dirs,
                          const std::filesystem::path& metadata_dir,
                          const std::shared_ptr<rocksdb::FileSystem>& files = nullptr);

}  // namespace gneiss::engine
