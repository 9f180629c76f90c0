// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <concepts>
#include <cstdint>

namespace gneiss::client {

inline constexpr std::int16_t kAnyVersion = INT16_MAX;

// A typed call says what is wanted, in any version. It builds its request, and matches the
// response to it.
template <class C>
concept TypedCall = requires(const C& call, typename C::Response response, std::int16_t version) {
  { call.version_max() } -> std::same_as<std::int16_t>;
  { call.Build(version) } -> std::same_as<typename C::Request>;
  { call.Read(response, version) } -> std::same_as<typename C::Reply>;
};

}  // namespace gneiss::client
