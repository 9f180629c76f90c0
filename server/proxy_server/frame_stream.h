// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <algorithm>
#include <cstddef>
#include <optional>
#include <span>
#include <string>
#include <utility>
#include <vector>

#include <list>

#include "protocol/base/shared_bytes.h"
#include "protocol/wire/scanner.h"

namespace gneiss::server::proxy {

// What to send: parts of the input, and new bytes between them.
struct Output {
  void Refer(std::span<const std::byte> bytes) {
    if (bytes.empty()) return;
    if (!pieces.empty() && pieces.back().data() + pieces.back().size() == bytes.data()) {
      pieces.back() = {pieces.back().data(), pieces.back().size() + bytes.size()};
    } else {
      pieces.push_back(bytes);
    }
  }
  void Add(std::string bytes) { Refer(AsBytes(owned.emplace_back(std::move(bytes)))); }
  void Clear() {
    pieces.clear();
    owned.clear();
    ends_frame = false;
  }

  std::vector<std::span<const std::byte>> pieces;
  std::list<std::string> owned;
  bool ends_frame = false;  // at least one
};

// The bytes that have arrived. They are consumed from the front, and may be edited in place.
using Input = std::span<std::byte>;

// FrameStream is the position in the frame that is passing in one direction.
class FrameStream {
 public:
  // `bytes` includes the size prefix. Without a plan the frame is opaque.
  void Open(std::size_t bytes, const wire::ScanStep* plan) {
    is_open_ = true;
    size_ = left_ = bytes;
    scanner_.reset();
    if (plan != nullptr) scanner_.emplace(plan);
  }
  // The next bytes are scanned, but not sent.
  void Omit(std::size_t bytes) { omitted_ = bytes; }
  void Pass(Input& in, std::size_t bytes, Output& out) {
    const std::size_t omitted = std::min(omitted_, bytes);
    omitted_ -= omitted;
    out.Refer(in.first(bytes).subspan(omitted));
    in = in.subspan(bytes);
    left_ -= bytes;
  }

  // Passes the bytes up to the end of the next field. After kEnd and kMalformed, the rest of the
  // frame is opaque.
  wire::Scanner::Outcome Scan(Input& in, Output& out) {
    using enum wire::Scanner::Outcome;
    if (!scanner_) return kEnd;
    const std::size_t arrived = std::min(in.size(), left_);
    std::span<const std::byte> rest = in.first(arrived);
    auto outcome = scanner_->Next(rest);
    Pass(in, arrived - rest.size(), out);
    if (outcome == kNeedsInput && (rest.size() == left_ || scanner_->skippable() > left_))
      outcome = kMalformed;
    if (outcome == kEnd || outcome == kMalformed) scanner_.reset();
    return outcome;
  }
  const wire::Scanner::Field& field() const { return scanner_->field(); }

  // Passes what has arrived of the frame, unseen. True if that ends it.
  bool Finish(Input& in, Output& out) {
    Pass(in, std::min(in.size(), left_), out);
    is_open_ = left_ > 0;
    out.ends_frame |= !is_open_;
    return !is_open_;
  }

  bool is_open() const { return is_open_; }
  std::size_t size() const { return size_; }  // of the last one, if none is open
  std::size_t left() const { return left_; }

  // So many bytes may go from socket to socket without being read. Skip reports those that did.
  std::size_t skippable() const {
    if (omitted_ > 0) return 0;
    return scanner_ ? scanner_->skippable() : left_;
  }
  void Skip(std::size_t bytes) {
    if (scanner_) scanner_->Skip(bytes);
    left_ -= bytes;
  }

 private:
  bool is_open_ = false;
  std::size_t size_ = 0;
  std::size_t left_ = 0;
  std::size_t omitted_ = 0;
  std::optional<wire::Scanner> scanner_;
};

}  // namespace gneiss::server::proxy
