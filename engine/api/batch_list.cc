// SPDX-License-Identifier: Apache-2.0
#include "engine/api/batch_list.h"

#include <algorithm>
#include <string>
#include <utility>

#include "protocol/base/pages.h"

namespace gneiss::engine {
namespace {

// Its entry, its fragment, and for a memtable the iterator.
std::size_t OverheadOfRun(BatchList::Storage storage) {
  return storage == BatchList::Storage::kMemtable ? 4096 : 256;
}

std::size_t SizeOfSlices(std::span<const Fragment::Slice> slices) {
  std::size_t bytes = 0;
  for (const Fragment::Slice slice : slices) bytes += slice.size();
  return bytes;
}

}  // namespace

const BatchList::Run& BatchList::RunOf(std::size_t index) const {
  return *std::prev(std::ranges::upper_bound(runs_, index, {}, &Run::first));
}

std::span<const Fragment::Slice> BatchList::BatchesOf(const Run& run) const {
  const std::size_t end = &run == &runs_.back() ? size() : std::next(&run)->first;
  return std::span(batches_).first(end).subspan(run.first);
}

SharedBytes BatchList::operator[](std::size_t index) const {
  return SharedBytes(RunOf(index).owner, batches_[index]);
}

void BatchList::push_back(const SharedBytes& batch) {
  BeginRun(batch.owner(), Storage::kHeap);
  Add(batch.view());
}

void BatchList::AddFrom(const BatchList& other, std::size_t index) {
  const Run& run = other.RunOf(index);
  BeginRun(run.owner, run.storage, run.heap_bytes);
  Add(other.batches_[index]);
}

void BatchList::BeginRun(std::shared_ptr<const void> owner, Storage storage,
                         std::size_t heap_bytes) {
  if (!runs_.empty() && runs_.back().owner == owner && runs_.back().storage == storage) return;
  runs_.push_back({size(), std::move(owner), storage, heap_bytes});
}

bool BatchList::IsResident() const {
  return std::ranges::all_of(runs_, [this](const Run& run) {
    const auto batches = BatchesOf(run);
    return run.storage != Storage::kMapped || batches.empty() ||
           gneiss::IsResident({batches.front().data(), std::to_address(batches.back().end())});
  });
}

std::size_t BatchList::MemoryBytes() const {
  std::size_t bytes = batches_.capacity() * sizeof(Fragment::Slice);
  for (const Run& run : runs_) {
    bytes += OverheadOfRun(run.storage);
    if (run.storage != Storage::kMapped)
      bytes += std::max(run.heap_bytes, SizeOfSlices(BatchesOf(run)));
  }
  return bytes;
}

std::size_t BatchList::CountWithin(std::size_t bytes, std::size_t memory) const {
  std::size_t count = 0, bytes_used = 0, memory_used = 0;
  for (const Run& run : runs_) {
    memory_used += OverheadOfRun(run.storage);
    for (const Fragment::Slice batch : BatchesOf(run)) {
      bytes_used += batch.size();
      memory_used += sizeof(Fragment::Slice) + (run.storage == Storage::kMapped ? 0 : batch.size());
      if (bytes_used > bytes || memory_used > memory) return count;
      ++count;
    }
  }
  return count;
}

std::size_t BatchList::Truncate(std::size_t count) {
  batches_.resize(std::min(count, size()));
  while (!runs_.empty() && runs_.back().first >= size()) runs_.pop_back();
  return SizeOfSlices(batches_);
}

void BatchList::Compact() {
  batches_.shrink_to_fit();
  runs_.shrink_to_fit();
  for (Run& run : runs_) {
    if (run.storage != Storage::kHeap) continue;
    const auto batches = std::span(batches_).subspan(run.first, BatchesOf(run).size());
    const std::size_t bytes = SizeOfSlices(batches);
    if (run.heap_bytes == bytes) continue;
    auto copy = std::make_shared<std::string>();
    copy->reserve(bytes);
    for (const Fragment::Slice batch : batches) copy->append(AsText(batch));
    // An iterator's batches may be in a mapped file. The sender must still see that pages are lost.
    if (!batches.empty() && Fragment(nullptr, batches, /*is_mapped=*/false).has_lost_pages())
      continue;
    Fragment::Slice rest = AsBytes(*copy);
    for (Fragment::Slice& batch : batches) {
      batch = rest.first(batch.size());
      rest = rest.subspan(batch.size());
    }
    run.owner = std::move(copy);
    run.heap_bytes = bytes;
  }
}

std::vector<Fragment> BatchList::ToFragments() && {
  std::vector<Fragment> fragments;
  if (empty()) return fragments;
  const auto list = std::make_shared<const BatchList>(std::move(*this));
  for (const Run& run : list->runs_) {
    if (const auto batches = list->BatchesOf(run); !batches.empty())
      fragments.emplace_back(list, batches, run.storage == Storage::kMapped)
          .set_log_dir(list->log_dir_);
  }
  return fragments;
}

}  // namespace gneiss::engine
