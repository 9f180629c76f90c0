// SPDX-License-Identifier: Apache-2.0
#pragma once

// GNEISS_FAULT_POINT("commit.before_write") names a place where a crash test may kill the process.
// Names are AREA.PLACE, each used once. In other programs it is one branch that is never taken, so
// the tests run the engine that is shipped. The names also stand in a section of their own, so
// that engine/testing/fault_points.h can tell which ones a run has never passed: whoever adds a
// point makes engine/testing/fault_scenario.cc pass it.
namespace gneiss::engine {
// Defined only by the test program. Hidden, so that the linker decides, not the loader.
// Threads: any.
[[gnu::weak, gnu::visibility("hidden")]] void PassFaultPoint(const char* name);
}  // namespace gneiss::engine
#define GNEISS_FAULT_POINT(name)                                      \
  do {                                                                \
    [[gnu::section("gneiss_fault_points"),                            \
      gnu::used]] static const char* const gneiss_fault_point = name; \
    if (::gneiss::engine::PassFaultPoint != nullptr) [[unlikely]]     \
      ::gneiss::engine::PassFaultPoint(gneiss_fault_point);           \
  } while (false)
