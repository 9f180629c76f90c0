// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <algorithm>
#include <cstdint>
#include <cstdlib>
#include <filesystem>
#include <string>
#include <vector>

#include "engine/files/list_directory.h"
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

// Oldest first. Errors: those of ListDirectory.
inline Result<std::vector<std::filesystem::path>> ListNumberedFiles(
    const std::filesystem::path& database, const char* extension) {
  GNEISS_ASSIGN_OR_RETURN(auto files, ListDirectory(database));
  std::erase_if(files, [&](const auto& file) { return file.extension() != extension; });
  std::ranges::sort(files, ByNumber());
  return files;
}

// False if the directory is missing. Errors: kStorage.
inline Result<bool> HasTablesOrWals(const std::filesystem::path& database) {
  GNEISS_ASSIGN_OR_RETURN(const auto files, EmptyIfMissing(ListDirectory(database)));
  return std::ranges::any_of(files, [](const std::filesystem::path& file) {
    return file.extension() == ".log" || file.extension() == ".sst";
  });
}

}  // namespace gneiss::engine
