// SPDX-License-Identifier: Apache-2.0
#include "protocol/base/fragment.h"

#include <functional>
#include <utility>

#include "protocol/base/lost_pages.h"

namespace gneiss {

Fragment::Fragment(std::shared_ptr<const void> owner, std::span<const Slice> slices, bool is_mapped)
    : owner_(std::move(owner)),
      head_(slices.front()),
      tail_(slices.subspan(1)),
      is_mapped_(is_mapped) {
  std::size_t bytes = 0;
  for (const Slice slice : slices) bytes += slice.size();
  size_ = bytes;
}

bool Fragment::has_lost_pages() const {
  return LostPages::AnyInProcess() && !ForEachSlice(std::not_fn(LostPages::Overlap));
}

void Fragment::RemovePrefix(std::size_t bytes) {
  size_ -= bytes;
  Slice head = head_;
  std::size_t passed = 0;
  for (; bytes >= head.size(); head = tail_[passed++]) bytes -= head.size();
  head_ = head.subspan(bytes);
  tail_ = tail_.subspan(passed);
}

void Fragment::AppendTo(std::string& out) const {
  out.append(AsText(head_));
  for (const Slice slice : tail_) out.append(AsText(slice));
}

SharedBytes Fragment::Contiguous() const {
  if (tail_.empty()) return SharedBytes(owner_, head_);
  std::string joined;
  joined.reserve(size_);
  AppendTo(joined);
  return SharedBytes::Own(std::move(joined));
}

}  // namespace gneiss
