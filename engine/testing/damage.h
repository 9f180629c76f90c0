// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <algorithm>
#include <filesystem>
#include <fstream>
#include <iterator>
#include <string>
#include <string_view>
#include <vector>

// What a bad disk does to files, from outside.
namespace gneiss::engine::testing {

// By name, which is by age for RocksDB's own.
inline std::vector<std::filesystem::path> FilesWith(const std::filesystem::path& directory,
                                                    std::string_view extension) {
  std::vector<std::filesystem::path> files;
  for (const auto& entry : std::filesystem::directory_iterator(directory)) {
    if (entry.path().extension() == extension) files.push_back(entry.path());
  }
  std::ranges::sort(files);
  return files;
}

inline void FlipByteAt(const std::filesystem::path& file, std::uintmax_t at) {
  std::fstream bytes(file, std::ios::in | std::ios::out | std::ios::binary);
  bytes.seekg(static_cast<std::streamoff>(at));
  const auto old = static_cast<char>(bytes.get());
  bytes.seekp(static_cast<std::streamoff>(at));
  bytes.put(static_cast<char>(old ^ 0x55));
}

inline std::string ContentsOfFile(const std::filesystem::path& file) {
  std::ifstream in(file, std::ios::binary);
  return {std::istreambuf_iterator<char>(in), {}};
}

// In each file with this extension that has the text. Returns how many have.
inline int FlipText(const std::filesystem::path& directory, std::string_view extension,
                    std::string_view text) {
  int count = 0;
  for (const std::filesystem::path& file : FilesWith(directory, extension)) {
    const std::size_t at = ContentsOfFile(file).find(text);
    if (at == std::string::npos) continue;
    FlipByteAt(file, at);
    ++count;
  }
  return count;
}

}  // namespace gneiss::engine::testing
