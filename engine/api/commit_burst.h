// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <array>
#include <cstddef>
#include <vector>

namespace gneiss::engine {

// While a CommitBurst lives, what its thread appends wakes no committer; its end does, once for
// each of them. So the batches of one request join one write, and a committer is not woken only to
// wait for a mutex that its waker still holds: that cost two futex calls per request.
//   {
//     const CommitBurst burst;
//     for (...) log->Append(...);
//   }
// A burst within a burst is part of the outer one. At its end a committer may submit small
// batches to the journal on this thread, and answer there. REQUIRES: then the thread holds no lock
// that an answer takes. Threads: the one that makes it.
class CommitBurst {
 public:
  // A committer that sleeps until there is something to write, or a thread that waits for
  // completions: a committer runs those of a group within one burst.
  class Sleeper {
   public:
    virtual void WakeUp() = 0;

   protected:
    ~Sleeper() = default;
  };

  CommitBurst();
  ~CommitBurst();
  CommitBurst(const CommitBurst&) = delete;
  CommitBurst& operator=(const CommitBurst&) = delete;

  // Moves the sleepers so far into `later`, unless they are there. The caller has to wake them.
  void Postpone(std::vector<Sleeper*>& later);

  // Takes over waking it; false when the thread has no burst or its list is full.
  static bool TakeOver(Sleeper& committer);

 private:
  static constexpr std::size_t kCommittersMax = 32;
  std::array<Sleeper*, kCommittersMax> committers_;  // the first count_
  std::size_t count_ = 0;
  bool outermost_ = false;
};

}  // namespace gneiss::engine
