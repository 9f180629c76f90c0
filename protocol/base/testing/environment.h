// SPDX-License-Identifier: Apache-2.0
// The environment variables that repeat a random test or make it longer.
#pragma once

#include <charconv>
#include <concepts>
#include <cstdint>
#include <cstdio>
#include <cstdlib>
#include <string>
#include <system_error>

namespace gneiss {

// The number in the variable `name`, or `otherwise` if that is unset or empty. Other text is fatal.
template <std::integral Number>
Number FromEnvironment(const std::string& name, Number otherwise) {
  const char* const value = std::getenv(name.c_str());
  const std::string text = value == nullptr ? "" : value;
  if (text.empty()) return otherwise;
  std::int64_t number = 0;
  const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), number);
  if (error != std::errc() || *end != '\0') {
    std::fprintf(stderr, "%s=%s is not a number\n", name.c_str(), text.c_str());
    std::_Exit(EXIT_FAILURE);
  }
  return static_cast<Number>(number);
}

// The seed of every test whose own variable is unset. (GNEISS_SEED is the broker's --seed.)
inline std::uint32_t DefaultTestSeed(std::uint32_t otherwise = 1) {
  return FromEnvironment("GNEISS_TEST_SEED", otherwise);
}

inline std::uint32_t TestSeed(const std::string& variable) {
  return FromEnvironment(variable, DefaultTestSeed());
}

}  // namespace gneiss
