// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <filesystem>
#include <string>

namespace gneiss::engine {

// A line for each write-ahead log of the stores in a data directory: its path there, and its bytes.
// While no engine has the directory the text stays the same, unless a log was cut or a store was
// removed, replaced or repaired. RocksDB does not notice a log that ends with an earlier record.
// Segments are listed, too: they are the logs of busy partitions. A directory that cannot be listed
// has a line that says so, since an empty text would stand for any logs.
std::string ListWriteAheadLogs(const std::filesystem::path& data_dir);

// Reads all segments that a clean shutdown has left. To be asked before partitions are opened:
// their recovery takes damage for the torn write of a crash, and truncates the log there.
bool AreSegmentsIntact(const std::filesystem::path& data_dir);

}  // namespace gneiss::engine
