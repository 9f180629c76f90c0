// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstddef>
#include <filesystem>
#include <memory>
#include <optional>
#include <span>

#include "protocol/base/lost_pages.h"
#include "protocol/base/result.h"

namespace gneiss::engine {

// FileMapping shows a file that is still written to. It may reach far beyond the file's end: what
// is there can be looked at as soon as the file holds it, and must not be touched before. What
// cannot be read is zeros. Threads: any.
class FileMapping {
 public:
  static Result<std::shared_ptr<const FileMapping>> Open(const std::filesystem::path& path,
                                                         std::size_t bytes);
  // All that a file holds that nobody writes to.
  static Result<std::shared_ptr<const FileMapping>> OpenWhole(const std::filesystem::path& path);
  ~FileMapping();
  FileMapping(const FileMapping&) = delete;
  FileMapping& operator=(const FileMapping&) = delete;

  std::size_t size() const { return bytes_.size(); }
  std::span<const std::byte> Slice(std::size_t at, std::size_t bytes) const {
    return bytes_.subspan(at, bytes);
  }

  // Something could not be read, and is not read again.
  bool lost() const { return lost_pages_->any(); }

  // Reads a range from the disk. kStorage, where the kernel can tell (5.14 and later).
  Status Load(std::size_t at, std::size_t bytes) const;

 private:
  explicit FileMapping(std::span<const std::byte> bytes) : bytes_(bytes), lost_pages_(bytes) {}

  const std::span<const std::byte> bytes_;
  std::optional<const LostPages> lost_pages_;  // as long as the mapping is there
};

}  // namespace gneiss::engine
