// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <rocksdb/options.h>

#include <string>
#include <vector>

#include "protocol/base/result.h"

namespace gneiss::engine {

// RocksDB takes the OPTIONS file with the highest number; we leave only this one.
inline constexpr char kOptionsFile[] = "OPTIONS-000001";

// Families that share their options.
struct FamilyKind {
  rocksdb::ColumnFamilyOptions options;
  std::vector<std::string> names;
};

// The text of an OPTIONS file, for stock tools of any release. `kinds` begins with that of the
// family "default".
Result<std::string> OptionsText(const rocksdb::DBOptions& options,
                                const std::vector<FamilyKind>& kinds);

}  // namespace gneiss::engine
