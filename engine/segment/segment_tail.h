// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <span>

namespace gneiss::engine {

// A tail of this size is written to its file; sooner where there are many.
inline constexpr std::size_t kTailBytesMax = std::size_t{256} << 10;

// SegmentTail has the bytes of a segment from one position on, which its file may lack yet. It is
// only appended to, so readers can keep what they have found in it.
// Threads: one appends, any read what the segment has published.
class SegmentTail {
 public:
  SegmentTail(std::uint64_t begin, std::size_t capacity)
      : begin_(begin),
        capacity_(capacity),
        bytes_(std::make_unique_for_overwrite<std::byte[]>(capacity)) {
    Total().fetch_add(capacity_, std::memory_order_relaxed);
  }
  ~SegmentTail() { Total().fetch_sub(capacity_, std::memory_order_relaxed); }
  SegmentTail(const SegmentTail&) = delete;
  SegmentTail& operator=(const SegmentTail&) = delete;

  static std::size_t BytesOfProcess() { return Total().load(std::memory_order_relaxed); }

  // Positions are those in the segment's file.
  std::uint64_t limit() const { return begin_ + capacity_; }
  std::span<std::byte> Slice(std::uint64_t at, std::size_t bytes) const {
    return std::span(bytes_.get(), capacity_).subspan(at - begin_, bytes);
  }

 private:
  static std::atomic<std::size_t>& Total() {
    static constinit std::atomic<std::size_t> total = 0;
    return total;
  }

  const std::uint64_t begin_;
  const std::size_t capacity_;
  const std::unique_ptr<std::byte[]> bytes_;
};

}  // namespace gneiss::engine
