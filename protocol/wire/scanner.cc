// SPDX-License-Identifier: Apache-2.0
#include "protocol/wire/scanner.h"

#include <algorithm>
#include <utility>

#include "protocol/base/big_endian.h"

namespace gneiss::wire {

// Unlike Reader, it tells incomplete input from invalid input. Errors are sticky.
class Scanner::Cursor {
 public:
  explicit Cursor(std::span<const std::byte> input) : rest_(input) {}

  bool ok() const { return outcome_ == Outcome::kField; }
  Outcome outcome() const { return outcome_; }
  std::span<const std::byte> rest() const { return rest_; }
  void Fail(Outcome why) {
    if (ok()) outcome_ = why;
  }

  std::span<const std::byte> Bytes(std::size_t count) {
    if (count > rest_.size()) Fail(Outcome::kNeedsInput);
    if (!ok()) return {};
    return std::exchange(rest_, rest_.subspan(count)).first(count);
  }
  template <class Int>
  Int Read() {
    const auto bytes = Bytes(sizeof(Int));
    return ok() ? LoadBigEndian<Int>(bytes.data()) : Int{};
  }
  std::uint32_t Varint() {
    std::uint32_t value = 0;
    for (int shift = 0; shift < 32; shift += 7) {
      const auto byte = Read<std::uint8_t>();
      value |= (byte & 0x7fU) << shift;
      if (byte < 0x80) return value;
    }
    Fail(Outcome::kMalformed);
    return 0;
  }
  // Null counts as 0.
  template <class Int>
  std::size_t Count() {
    return static_cast<std::size_t>(std::max(Read<Int>(), Int{}));
  }
  std::size_t CompactCount() { return std::max(Varint(), 1U) - 1; }

 private:
  std::span<const std::byte> rest_;
  Outcome outcome_ = Outcome::kField;
};

Scanner::Outcome Scanner::Next(std::span<const std::byte>& input) {
  while (true) {
    const std::size_t skipped = std::min(skippable_, input.size());
    input = input.subspan(skipped);
    skippable_ -= skipped;
    if (skippable_ > 0) return Outcome::kNeedsInput;
    if (step_->kind == ScanStep::Kind::kEnd) return Outcome::kEnd;
    Cursor in(input);
    const bool is_field = Step(in);
    if (!in.ok()) return in.outcome();
    field_.begin = std::exchange(input, in.rest()).data();
    if (is_field) return Outcome::kField;
  }
}

bool Scanner::Step(Cursor& in) {
  using enum ScanStep::Kind;
  switch (step_->kind) {
    case kFixed:
      return Take(in, 1);
    case kInt16Sized:
      return Take(in, in.Count<std::int16_t>());
    case kInt32Sized:
      return Take(in, in.Count<std::int32_t>());
    case kCompactSized:
      return Take(in, in.CompactCount());
    case kArray:
      Enter(in, in.Count<std::int32_t>());
      break;
    case kCompactArray:
      Enter(in, in.CompactCount());
      break;
    case kNullable:
      Enter(in, in.Read<std::int8_t>() >= 0 ? 1 : 0);
      break;
    case kRepeat:
      if (--elements_left_[depth_ - 1] > 0) {
        step_ -= step_->size;
      } else {
        --depth_;
        ++step_;
      }
      break;
    case kTags:
      StepTag(in);
      break;
    case kEnd:
      break;
  }
  return false;
}

bool Scanner::Take(Cursor& in, std::size_t count) {
  const std::size_t bytes = count * step_->size;
  const bool is_field = step_->role != FieldRole::kNone;
  if (is_field) {
    if (bytes > INT16_MAX) in.Fail(Outcome::kMalformed);
    field_.role = step_->role;
    field_.value = in.Bytes(bytes);
  }
  if (!in.ok()) return false;
  skippable_ = is_field ? 0 : bytes;
  ++step_;
  return is_field;
}

void Scanner::Enter(const Cursor& in, std::size_t count) {
  if (!in.ok()) return;
  if (count > 0) elements_left_[depth_++] = static_cast<std::uint32_t>(count);
  step_ += count > 0 ? 1 : step_->size + 2;
}

// The count, or one tagged field.
void Scanner::StepTag(Cursor& in) {
  const std::uint32_t count_or_tag = in.Varint();
  const std::uint32_t bytes = tags_left_ > 0 ? in.Varint() : 0;
  if (!in.ok()) return;
  skippable_ = bytes;
  tags_left_ = tags_left_ > 0 ? tags_left_ - 1 : count_or_tag;
  if (tags_left_ == 0) ++step_;
}

}  // namespace gneiss::wire
