// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstddef>
#include <cstdint>
#include <iterator>
#include <memory>
#include <span>
#include <vector>

#include "protocol/base/fragment.h"
#include "protocol/base/shared_bytes.h"

namespace gneiss::engine {

// BatchList is a sequence of record batches that stay where they are stored. It reads like a vector
// of SharedBytes, but consecutive batches of one file or iterator share one reference to it.
// Threads: like std::vector.
class BatchList {
 public:
  class Iterator {
   public:
    using iterator_category = std::input_iterator_tag;
    using value_type = SharedBytes;
    using difference_type = std::ptrdiff_t;
    using reference = SharedBytes;
    using pointer = void;

    Iterator() = default;
    Iterator(const BatchList& list, std::size_t index) : list_(&list), index_(index) {}
    SharedBytes operator*() const { return (*list_)[index_]; }
    Iterator& operator++() {
      ++index_;
      return *this;
    }
    Iterator operator++(int) { return {*list_, index_++}; }
    bool operator==(const Iterator&) const = default;

   private:
    const BatchList* list_ = nullptr;
    std::size_t index_ = 0;
  };

  std::size_t size() const { return batches_.size(); }
  bool empty() const { return batches_.empty(); }
  SharedBytes operator[](std::size_t index) const;
  SharedBytes front() const { return (*this)[0]; }
  SharedBytes back() const { return (*this)[size() - 1]; }
  Iterator begin() const { return {*this, 0}; }
  Iterator end() const { return {*this, size()}; }
  std::vector<SharedBytes> ToVector() const { return {begin(), end()}; }

  void push_back(const SharedBytes& batch);
  void reserve(std::size_t batches) { batches_.reserve(batches); }
  enum class Storage : std::uint8_t {
    kHeap,
    kMemtable,
    kMapped,  // as in Fragment
  };
  // The batches that Add gets from now on belong to `owner`, which takes `heap_bytes` if it is a
  // buffer with more than these.
  void BeginRun(std::shared_ptr<const void> owner, Storage storage, std::size_t heap_bytes = 0);
  void Add(std::span<const std::byte> batch) { batches_.push_back(batch); }
  void AddFrom(const BatchList& other, std::size_t index);

  Storage StorageOf(std::size_t index) const { return RunOf(index).storage; }
  // Whether the batches can be read without waiting for a disk.
  bool IsResident() const;
  // The memory that it holds or keeps alive. Mapped files take none.
  std::size_t MemoryBytes() const;
  // How many of the first batches have at most `bytes`, and after Compact take at most `memory`.
  std::size_t CountWithin(std::size_t bytes, std::size_t memory) const;
  // Keeps the first `count` batches, and returns their size.
  std::size_t Truncate(std::size_t count);
  // Copies batches out of larger buffers, and frees spare capacity.
  void Compact();
  // `charge` lives as long as the list or its fragments, which get `log_dir`.
  void SetCharge(std::shared_ptr<const void> charge, int log_dir) {
    charge_ = std::move(charge);
    log_dir_ = log_dir;
  }
  void ShareChargeOf(const BatchList& other) { SetCharge(other.charge_, other.log_dir_); }

  // All batches, to be sent.
  std::vector<Fragment> ToFragments() &&;

 private:
  struct Run {
    std::size_t first = 0;  // of batches_
    std::shared_ptr<const void> owner;
    Storage storage = Storage::kHeap;
    std::size_t heap_bytes = 0;
  };

  const Run& RunOf(std::size_t index) const;
  std::span<const Fragment::Slice> BatchesOf(const Run& run) const;

  std::vector<Fragment::Slice> batches_;
  std::vector<Run> runs_;  // some may be empty
  std::shared_ptr<const void> charge_;
  int log_dir_ = -1;
};

}  // namespace gneiss::engine
