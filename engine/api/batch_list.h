// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstddef>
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
  // The batches that Add gets from now on belong to `owner`. `is_mapped`: as in Fragment.
  void BeginRun(std::shared_ptr<const void> owner, bool is_mapped = false);
  void Add(std::span<const std::byte> batch) { batches_.push_back(batch); }
  void AddFrom(const BatchList& other, std::size_t index);

  // All batches, to be sent.
  std::vector<Fragment> ToFragments() &&;

 private:
  struct Run {
    std::size_t first = 0;  // of batches_
    std::shared_ptr<const void> owner;
    bool is_mapped = false;
  };

  std::vector<Fragment::Slice> batches_;
  std::vector<Run> runs_;  // some may be empty
};

}  // namespace gneiss::engine
