// SPDX-License-Identifier: Apache-2.0
#include "engine/files/device_file.h"

#include <sys/mman.h>

#include <algorithm>
#include <cerrno>
#include <cstring>
#include <string>
#include <system_error>
#include <tuple>
#include <utility>

#include "engine/base/rocks_status.h"
#include "engine/files/file_mapping.h"
#include "protocol/base/pages.h"
#include "protocol/base/shared_bytes.h"

namespace gneiss::engine {
namespace {

std::size_t PageSize() { return static_cast<std::size_t>(::getpagesize()); }
std::size_t PagesFor(std::size_t bytes) { return (bytes + PageSize() - 1) / PageSize(); }

}  // namespace

DeviceFile::DeviceFile(std::filesystem::path path)
    : path_(std::move(path)),
      file_(path_, O_RDONLY),
      opened_(file_.ok() ? Status() : LastError()),
      is_direct_(file_.ok() && ::fcntl(file_.get(), F_SETFL, O_DIRECT) == 0) {}

std::unexpected<Error> DeviceFile::LastError() const {
  const int error = errno;
  Errc code = error == ENOENT ? Errc::kNotFound : Errc::kCorrupt;
  // ENOSPC comes from writing back dirty pages.
  if (error == EMFILE || error == ENFILE || error == ENOMEM || error == ENOSPC)
    code = Errc::kWouldBlock;
  return Fail(code, "read " + path_.string() + ": " + std::generic_category().message(error));
}

Result<std::span<const std::byte>> DeviceFile::Read(std::uint64_t at, std::size_t bytes) {
  if (!opened_) return std::unexpected(opened_.error());
  const std::size_t skipped = at % PageSize(), size = PagesFor(skipped + bytes) * PageSize();
  const auto begin = static_cast<off_t>(at - skipped);
  buffer_.resize(std::max(buffer_.size(), size + PageSize()));
  std::byte* const aligned = PagesOf(std::span(buffer_).subspan(PageSize())).data();
  for (std::size_t done = 0; done < skipped + bytes;) {
    if (!is_direct_) {
      // No fsync first: it would consume an error that the writer has to get.
      ::posix_fadvise(file_.get(), begin, static_cast<off_t>(size), POSIX_FADV_DONTNEED);
    }
    const ssize_t read =
        ::pread(file_.get(), aligned + done, size - done, begin + static_cast<off_t>(done));
    if (read == 0) return Fail(Errc::kCorrupt, path_.string() + " is truncated");
    if (read > 0) {
      done += static_cast<std::size_t>(read);
    } else if (errno == EINVAL && std::exchange(is_direct_, false)) {
      ::fcntl(file_.get(), F_SETFL, 0);  // it needs another alignment
    } else if (errno != EINTR) {
      return LastError();
    }
  }
  return std::span<const std::byte>(aligned + skipped, bytes);
}

Status DeviceFile::ForEachDifferingPage(std::uint64_t from, const Pace& pace,
                                        const PageVisitor& visit) {
  if (!opened_) return opened_;
  const auto mapping = FileMapping::OpenWhole(path_);
  if (!mapping) return Fail(Errc::kWouldBlock, mapping.error().detail);
  const std::size_t size = (*mapping)->size();
  for (std::size_t at = from - from % PageSize(); at < size; at += kReadBytes) {
    const auto cached = PagesOf((*mapping)->Slice(at, std::min(kReadBytes, size - at)));
    std::vector<unsigned char> resident(PagesFor(cached.size()), 1);  // all, if mincore fails
    ::mincore(cached.data(), cached.size(), resident.data());
    if (std::ranges::max(resident) == 0) continue;
    const auto stored = Read(at, cached.size());
    if (!stored && stored.error().code != Errc::kCorrupt) return std::unexpected(stored.error());
    for (std::size_t i = 0; i < cached.size(); i += PageSize()) {
      const auto page = cached.subspan(i, std::min(PageSize(), cached.size() - i));
      if (resident[i / PageSize()] == 0) continue;
      if (stored && std::memcmp(page.data(), stored->data() + i, page.size()) == 0) continue;
      // A page that was evicted meanwhile and is unreadable appears as zeros.
      const std::string copy(AsText(page));
      if ((*mapping)->lost()) return Fail(Errc::kCorrupt, path_.string() + " is unreadable");
      GNEISS_RETURN_IF_ERROR(visit(at + i, AsBytes(copy)));
    }
    ::madvise(cached.data(), cached.size(), MADV_DONTNEED);  // unmaps them; they stay cached
    if (pace) GNEISS_RETURN_IF_ERROR(pace(cached.size()));
  }
  return {};
}

Status DeviceFile::CompareWithCache(std::uint64_t from, const Pace& pace) {
  return ForEachDifferingPage(from, pace, [this](std::uint64_t at, auto) -> Status {
    return Fail(Errc::kCorrupt, "the device differs from the page cache in " + path_.string() +
                                    " at=" + std::to_string(at));
  });
}

Status DeviceFile::RestoreFromCache() {
  return ForEachDifferingPage(0, nullptr, [this](std::uint64_t at, auto page) -> Status {
    const Descriptor out(path_, O_WRONLY | O_DSYNC);
    if (out.ok() &&
        ::pwrite(out.get(), page.data(), page.size(), static_cast<off_t>(at)) == std::ssize(page))
      return {};
    return FromSystem({errno, std::generic_category()}, "write " + path_.string());
  });
}

std::shared_ptr<const void> DeviceFile::PinDifferingPages() {
  const auto mapping = FileMapping::OpenWhole(path_);
  if (!mapping) return nullptr;
  std::ignore = ForEachDifferingPage(0, nullptr, [&](std::uint64_t at, auto) -> Status {
    if (at < (*mapping)->size()) ::mlock((*mapping)->Slice(at, 1).data(), 1);
    return {};
  });
  return *mapping;
}

}  // namespace gneiss::engine
