// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <span>

namespace gneiss::server {

// The event loop for a new connection, by the number that each has open: round robin from `next`,
// but not one that has clearly more than another. Clients open a short connection before a lasting
// one, so round robin alone can give all the lasting ones to every second loop.
inline std::size_t ChooseLoop(std::span<const std::int64_t> open, std::size_t& next) {
  constexpr std::int64_t kLeadMax = 3;  // short connections count too
  const std::int64_t least = std::ranges::min(open);
  while (open[next % open.size()] > least + kLeadMax) ++next;
  return next++ % open.size();
}

}  // namespace gneiss::server
