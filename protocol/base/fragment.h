// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstddef>
#include <memory>
#include <span>
#include <string>

#include "protocol/base/shared_bytes.h"

namespace gneiss {

// Fragment is a part of a message: one or more slices that are sent one after the other and have
// one owner. Thousands of record batches, which are stored with other bytes between them, are thus
// handed on for the cost of one. Threads: like std::span; the bytes never change.
class Fragment {
 public:
  using Slice = std::span<const std::byte>;

  Fragment() = default;
  explicit Fragment(const SharedBytes& bytes)
      : owner_(bytes.owner()), head_(bytes.view()), size_(bytes.size()) {}
  // `owner` keeps `slices` and their bytes alive. `is_mapped`: the slices are record batches in one
  // mapped file, in ascending order. REQUIRES: !slices.empty().
  Fragment(std::shared_ptr<const void> owner, std::span<const Slice> slices, bool is_mapped);

  std::size_t size() const { return size_; }  // in bytes
  bool empty() const { return size_ == 0; }
  Slice head() const { return head_; }                   // the first slice
  std::span<const Slice> tail() const { return tail_; }  // the others

  // The bytes are pages of a file and are never overwritten, even after the owner is gone.
  bool is_mapped() const { return is_mapped_; }
  // The batches that are left, the first with the part that was removed. REQUIRES: is_mapped().
  std::span<const Slice> batches() const { return {tail_.data() - 1, tail_.size() + 1}; }
  // Pages of a file could not be read and show zeros. Ask after copying, and drop the copy.
  bool has_lost_pages() const;

  // Of fetched records, whose memory is charged already. Otherwise -1.
  int log_dir() const { return log_dir_; }
  void set_log_dir(int index) { log_dir_ = index; }

  // Calls `visit(slice)` in order until it returns false. Returns false in that case.
  template <class Visit>
  bool ForEachSlice(Visit visit) const {
    if (!visit(head_)) return false;
    for (const Slice slice : tail_) {
      if (!visit(slice)) return false;
    }
    return true;
  }

  // REQUIRES: bytes < size().
  void RemovePrefix(std::size_t bytes);
  void AppendTo(std::string& out) const;
  // The slice itself if there is only one, else a copy.
  SharedBytes Contiguous() const;

 private:
  std::shared_ptr<const void> owner_;
  Slice head_;
  std::span<const Slice> tail_;
  std::size_t size_ = 0;
  bool is_mapped_ = false;
  int log_dir_ = -1;
};

}  // namespace gneiss
