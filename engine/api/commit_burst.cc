// SPDX-License-Identifier: Apache-2.0
#include "engine/api/commit_burst.h"

#include <algorithm>
#include <span>
#include <utility>

namespace gneiss::engine {
namespace {

thread_local CommitBurst* current = nullptr;

}  // namespace

// GCC does not see that the destructor resets the pointer.
#pragma GCC diagnostic push
#ifndef __clang__
#pragma GCC diagnostic ignored "-Wdangling-pointer"
#endif
CommitBurst::CommitBurst() : outermost_(current == nullptr) {
  if (outermost_) current = this;
}
#pragma GCC diagnostic pop

CommitBurst::~CommitBurst() {
  if (!outermost_) return;
  current = nullptr;
  for (std::size_t i = 0; i < count_; ++i) committers_[i]->WakeUp();
}

void CommitBurst::Postpone(std::vector<Sleeper*>& later) {
  for (Sleeper* const sleeper : std::span(committers_).first(std::exchange(count_, 0))) {
    if (std::ranges::find(later, sleeper) == later.end()) later.push_back(sleeper);
  }
}

bool CommitBurst::TakeOver(Sleeper& committer) {
  if (current == nullptr) return false;
  const auto known = std::span(current->committers_).first(current->count_);
  if (std::ranges::find(known, &committer) != known.end()) return true;
  if (current->count_ == kCommittersMax) return false;
  current->committers_[current->count_++] = &committer;
  return true;
}

}  // namespace gneiss::engine
