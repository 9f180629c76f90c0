// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <filesystem>
#include <string>
#include <string_view>
#include <vector>

#include "protocol/base/result.h"

// What a broker has not handed over to RocksDB yet (engine/segment), for people who look into a
// store with tools.
namespace gneiss::engine {

// The segments of a partition's family, oldest first. Errors: kStorage.
Result<std::vector<std::filesystem::path>> SegmentsOfFamily(const std::filesystem::path& store,
                                                            std::string_view family);

// Where the newest batches of `family` are and how to see them; "" when RocksDB has all of them.
std::string SegmentsNote(const std::vector<std::filesystem::path>& segments,
                         std::string_view family);

// Whether --file is a segment that has no index yet, which RocksDB's sst_dump cannot read.
bool IsOpenSegment(const std::vector<std::string>& arguments);

// Prints such a file to stdout as sst_dump prints a whole one, by the same arguments. An exit code.
int DumpOpenSegment(const std::vector<std::string>& arguments);

}  // namespace gneiss::engine
