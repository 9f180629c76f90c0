// SPDX-License-Identifier: Apache-2.0
#include "engine/api/batch_list.h"

#include <algorithm>
#include <utility>

namespace gneiss::engine {

SharedBytes BatchList::operator[](std::size_t index) const {
  const auto behind = std::ranges::upper_bound(runs_, index, {}, &Run::first);
  return SharedBytes(std::prev(behind)->owner, batches_[index]);
}

void BatchList::push_back(const SharedBytes& batch) {
  BeginRun(batch.owner());
  Add(batch.view());
}

void BatchList::AddFrom(const BatchList& other, std::size_t index) {
  const Run& run = *std::prev(std::ranges::upper_bound(other.runs_, index, {}, &Run::first));
  BeginRun(run.owner, run.is_mapped);
  Add(other.batches_[index]);
}

void BatchList::BeginRun(std::shared_ptr<const void> owner, bool is_mapped) {
  if (!runs_.empty() && runs_.back().owner == owner && runs_.back().is_mapped == is_mapped) return;
  runs_.push_back({.first = size(), .owner = std::move(owner), .is_mapped = is_mapped});
}

std::vector<Fragment> BatchList::ToFragments() && {
  std::vector<Fragment> fragments;
  if (empty()) return fragments;
  const auto list = std::make_shared<const BatchList>(std::move(*this));
  const std::vector<Run>& runs = list->runs_;
  for (std::size_t i = 0; i < runs.size(); ++i) {
    const std::size_t end = i + 1 < runs.size() ? runs[i + 1].first : list->size();
    const auto batches = std::span(list->batches_).first(end).subspan(runs[i].first);
    if (!batches.empty()) fragments.emplace_back(list, batches, runs[i].is_mapped);
  }
  return fragments;
}

}  // namespace gneiss::engine
