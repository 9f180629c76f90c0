// SPDX-License-Identifier: Apache-2.0
#include "protocol/base/pages.h"

#include <sys/mman.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cstdint>

namespace gneiss {
namespace {

// Larger than 4 KB on some ARM machines.
std::size_t PageBytes() {
  static const auto bytes = static_cast<std::size_t>(::sysconf(_SC_PAGESIZE));
  return bytes;
}

}  // namespace

std::span<std::byte> PagesOf(std::span<const std::byte> bytes) {
  const std::size_t before = reinterpret_cast<std::uintptr_t>(bytes.data()) % PageBytes();
  return {const_cast<std::byte*>(bytes.data()) - before, before + bytes.size()};
}

void ReadExactly(std::span<const std::byte> bytes) {
  constexpr std::size_t kCallBytesMax = std::size_t{128}
                                        << 10;  // the kernel ignores what exceeds its window
  for (std::span<std::byte> rest = PagesOf(bytes); !rest.empty();) {
    const std::size_t part = std::min(rest.size(), kCallBytesMax);
    ::madvise(rest.data(), part, MADV_WILLNEED);
    rest = rest.subspan(part);
  }
}

bool IsResident(std::span<const std::byte> bytes) {
  std::array<unsigned char, 1024> present;
  std::span<std::byte> rest = PagesOf(bytes);
  while (!rest.empty()) {
    const std::size_t part = std::min(rest.size(), present.size() * PageBytes());
    if (::mincore(rest.data(), part, present.data()) != 0) return false;
    const std::size_t pages = (part + PageBytes() - 1) / PageBytes();
    const auto absent = [](unsigned char page) { return (page & 1) == 0; };
    if (std::ranges::any_of(std::span(present).first(pages), absent)) return false;
    rest = rest.subspan(part);
  }
  return true;
}

}  // namespace gneiss
