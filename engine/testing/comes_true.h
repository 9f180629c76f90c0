// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <chrono>
#include <thread>

namespace gneiss::engine::testing {

// Waits for what other threads bring about. What never comes true fails the test instead of hanging
// it.
template <class Condition>
bool ComesTrue(Condition condition, std::chrono::milliseconds patience = std::chrono::seconds(30)) {
  const auto give_up = std::chrono::steady_clock::now() + patience;
  while (!condition()) {
    if (std::chrono::steady_clock::now() > give_up) return false;
    std::this_thread::sleep_for(std::chrono::milliseconds(1));
  }
  return true;
}

}  // namespace gneiss::engine::testing
