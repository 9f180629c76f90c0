// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstddef>

namespace gneiss::registry {

// The text of a schema with its references. Its record must fit into a batch of the topic, too.
inline constexpr std::size_t kSchemaBytesMax = std::size_t{4} << 20;
// Arrays and objects inside each other. A nested, nullable Avro record takes four.
inline constexpr std::size_t kJsonDepthMax = 500;
// The values in one JSON text; each takes about 100 bytes of memory.
inline constexpr std::size_t kJsonValuesMax = 500'000;
// The schemas that one schema refers to, directly or not, and the longest chain of them.
inline constexpr std::size_t kReferencesMax = 1000;
inline constexpr std::size_t kReferenceDepthMax = 100;
// Recursion that follows names or data, which the nesting of the text does not bound. With at most
// 2 KB of stack a level, this fits a thread with 1 MB.
inline constexpr std::size_t kRecursionDepthMax = 500;
// The work of one compatibility check, or of decoding or encoding one payload.
inline constexpr std::size_t kStepsMax = 2'000'000;
// What one check reports; the verdict does not depend on it.
inline constexpr std::size_t kIncompatibilitiesMax = 100;
// The JSON text of one decoded payload.
inline constexpr std::size_t kDecodedBytesMax = std::size_t{16} << 20;

// Enforces kStepsMax and kRecursionDepthMax on one traversal. Once exceeded, it stays so.
// Threads: one at a time.
class WorkBudget {
 public:
  // One step and, while it lives, one level of recursion. Check exceeded() after making one.
  class Level {
   public:
    explicit Level(WorkBudget& budget) : budget_(budget) {
      if (++budget_.depth_ > kRecursionDepthMax) budget_.steps_ += kStepsMax;
      ++budget_.steps_;
    }
    Level(const Level&) = delete;
    Level& operator=(const Level&) = delete;
    ~Level() { --budget_.depth_; }

   private:
    WorkBudget& budget_;
  };

  // False if the budget is exceeded.
  bool Spend(std::size_t steps = 1) {
    steps_ += steps > kStepsMax ? kStepsMax + 1 : steps;
    return !exceeded();
  }
  bool exceeded() const { return steps_ > kStepsMax; }

 private:
  std::size_t steps_ = 0;
  std::size_t depth_ = 0;
};

}  // namespace gneiss::registry
