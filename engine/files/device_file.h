// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstddef>
#include <cstdint>
#include <filesystem>
#include <functional>
#include <memory>
#include <span>
#include <vector>

#include "engine/base/descriptor.h"
#include "protocol/base/result.h"

namespace gneiss::engine {

// DeviceFile reads what the device holds of a file, for everything that verifies stored bytes. With
// O_DIRECT the kernel first writes back the dirty pages of the range, and neither fills nor evicts
// the page cache. Without it each read evicts its range, except for mapped and dirty pages.
//
// Errors: kNotFound; kWouldBlock without descriptors or memory; kCorrupt. Threads: one.
class DeviceFile {
 public:
  static constexpr std::size_t kReadBytes = std::size_t{1} << 20;
  // Called with the size of each read. An error ends the check.
  using Pace = std::function<Status(std::size_t bytes)>;

  explicit DeviceFile(std::filesystem::path path);

  const Status& opened() const { return opened_; }
  // Valid until the next call.
  Result<std::span<const std::byte>> Read(std::uint64_t at, std::size_t bytes);

  // kCorrupt if the device differs from a cached page at or after `from`. Otherwise ordinary reads
  // return what the device holds, so any reader of the format can verify it.
  // REQUIRES: the file is at most appended to.
  Status CompareWithCache(std::uint64_t from = 0, const Pace& pace = nullptr);
  // Writes the cached pages that differ back to the device. REQUIRES: the caller has verified them.
  Status RestoreFromCache();
  // Keeps them in memory while the result lives, as far as RLIMIT_MEMLOCK allows.
  std::shared_ptr<const void> PinDifferingPages();

 private:
  using PageVisitor = std::function<Status(std::uint64_t at, std::span<const std::byte> cached)>;

  Status ForEachDifferingPage(std::uint64_t from, const Pace& pace, const PageVisitor& visit);
  std::unexpected<Error> LastError() const;

  const std::filesystem::path path_;
  const Descriptor file_;
  const Status opened_;
  bool is_direct_;
  std::vector<std::byte> buffer_;
};

inline bool IsCorrupt(const Status& status) {
  return !status && status.error().code == Errc::kCorrupt;
}

}  // namespace gneiss::engine
