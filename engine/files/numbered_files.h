// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <algorithm>
#include <cstdint>
#include <cstdlib>
#include <filesystem>
#include <string>
#include <vector>

#include "engine/base/rocks_status.h"
#include "protocol/base/result.h"

namespace gneiss::engine {

// The files of one kind in a database's directory, oldest first. RocksDB numbers them, with leading
// zeros for six digits only; a store that flushes thousands of partitions needs a seventh soon.
struct ByNumber {
  bool operator()(const std::filesystem::path& a, const std::filesystem::path& b) const {
    const std::string first = a.filename(), second = b.filename();
    return first.size() != second.size() ? first.size() < second.size() : first < second;
  }
};

// Of "000012.log" or "MANIFEST-000012".
inline std::uint64_t FileNumberOf(const std::string& name) {
  return std::strtoull(name.c_str() + (name.find('-') + 1), nullptr, 10);
}

inline std::string TablePath(const std::string& directory, std::uint64_t number) {
  constexpr std::size_t kDigitsMin = 6;
  const std::string digits = std::to_string(number);
  const std::string zeros(kDigitsMin - std::min(kDigitsMin, digits.size()), '0');
  return directory + "/" + zeros + digits + ".sst";
}

// Oldest first.
inline std::vector<std::filesystem::path> NumberedFiles(const std::filesystem::path& database,
                                                        const char* extension,
                                                        std::error_code& error) {
  std::vector<std::filesystem::path> files;
  for (std::filesystem::directory_iterator it(database, error), end; !error && it != end;
       it.increment(error)) {
    if (it->path().extension() == extension) files.push_back(it->path());
  }
  std::ranges::sort(files, ByNumber());
  return files;
}

// For a caller that decides which records are kept. Errors: kStorage.
inline Result<std::vector<std::filesystem::path>> ListNumberedFiles(
    const std::filesystem::path& database, const char* extension) {
  std::error_code error;
  std::vector<std::filesystem::path> files = NumberedFiles(database, extension, error);
  if (error) return FromSystem(error, "list " + database.string());
  return files;
}

// What cannot be listed is left out.
inline std::vector<std::filesystem::path> NumberedFiles(const std::filesystem::path& database,
                                                        const char* extension) {
  std::error_code ignored;
  return NumberedFiles(database, extension, ignored);
}

inline bool HasTablesOrWals(const std::filesystem::path& database) {
  return !NumberedFiles(database, ".log").empty() || !NumberedFiles(database, ".sst").empty();
}

}  // namespace gneiss::engine
