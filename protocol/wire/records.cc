// SPDX-License-Identifier: Apache-2.0
#include "protocol/wire/records.h"

#include <string>

namespace gneiss::wire {

SharedBytes Records::Contiguous() const {
  if (pieces_.empty()) return {};
  if (pieces_.size() == 1) return pieces_.front().Contiguous();
  std::string joined;
  joined.reserve(size_);
  for (const Fragment& piece : pieces_) piece.AppendTo(joined);
  return SharedBytes::Own(std::move(joined));
}

bool Records::operator==(const Records& other) const {
  return size_ == other.size_ && Contiguous() == other.Contiguous();
}

}  // namespace gneiss::wire
