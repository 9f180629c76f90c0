// SPDX-License-Identifier: Apache-2.0
#include "engine/files/file_mapping.h"

#include <fcntl.h>
#include <sys/mman.h>
#include <unistd.h>

#include <cerrno>
#include <string>
#include <system_error>

#include "protocol/base/page_tables.h"
#include "protocol/base/pages.h"
#include "protocol/base/unmap.h"

namespace gneiss::engine {
namespace {

// Of the system's call that has just failed.
std::string LastError() { return std::generic_category().message(errno); }

}  // namespace

Result<std::shared_ptr<const FileMapping>> FileMapping::Open(const std::filesystem::path& path,
                                                             std::size_t bytes) {
  const int file = ::open(path.c_str(), O_RDONLY | O_CLOEXEC);
  if (file < 0) return Fail(Errc::kStorage, "open " + path.string() + ": " + LastError());
  void* const at = ::mmap(nullptr, bytes, PROT_READ, MAP_SHARED, file, 0);
  const std::string error = at == MAP_FAILED ? LastError() : "";
  ::close(file);
  if (at == MAP_FAILED) return Fail(Errc::kStorage, "map " + path.string() + ": " + error);
  return std::shared_ptr<const FileMapping>(
      new FileMapping({static_cast<const std::byte*>(at), bytes}));
}

Result<std::shared_ptr<const FileMapping>> FileMapping::OpenWhole(
    const std::filesystem::path& path) {
  std::error_code error;
  const std::uintmax_t size = std::filesystem::file_size(path, error);
  if (error) return Fail(Errc::kStorage, "stat " + path.string() + ": " + error.message());
  if (size == 0)
    return std::shared_ptr<const FileMapping>(new FileMapping(std::span<const std::byte>()));
  return Open(path, size);
}

FileMapping::~FileMapping() {
  lost_pages_.reset();
  if (!bytes_.empty()) Unmap(bytes_);
}

Status FileMapping::Load(std::size_t at, std::size_t bytes) const {
  const std::span<std::byte> pages = PagesOf(Slice(at, bytes));
  NoteMappedRead(bytes);
  constexpr int kPopulateRead = 22;  // MADV_POPULATE_READ, which older headers lack
  while (::madvise(pages.data(), pages.size(), kPopulateRead) != 0) {
    if (errno == EINTR || errno == EAGAIN) continue;
    if (errno == EINVAL) return {};  // a kernel before 5.14: touched as any other mapping
    return Fail(Errc::kStorage, "read: " + LastError());
  }
  return {};
}

}  // namespace gneiss::engine
