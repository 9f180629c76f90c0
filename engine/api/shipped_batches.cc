// SPDX-License-Identifier: Apache-2.0
#include "engine/api/shipped_batches.h"

#include <algorithm>
#include <bit>
#include <cstddef>
#include <cstring>
#include <optional>
#include <string>
#include <utility>

#include "protocol/base/big_endian.h"
#include "protocol/records/varint.h"

// A write batch of RocksDB's:
//   sequence number, 8 zero bytes | count u32, little endian | as many entries
// and an entry that puts a value into a column family:
//   05 | family varint | length of the key varint, 8 here | key | length of the value varint |
//   value

namespace gneiss::engine {
namespace {

static_assert(std::endian::native == std::endian::little);

constexpr std::size_t kSequenceBytes = 8;
constexpr std::size_t kHeadBytes = kSequenceBytes + sizeof(std::uint32_t);
constexpr char kPut = 5;  // rocksdb::kTypeColumnFamilyValue
constexpr std::size_t kKeyBytes = sizeof(std::int64_t);
constexpr std::size_t kEntryBytesMin = 1 + 1 + 1 + kKeyBytes + 1;  // without a value
constexpr std::size_t kGlueBytesMax = 1 + 5 + 1 + kKeyBytes + 5;

void AppendPlainVarint(std::string& out, std::uint32_t value) {
  for (; value >= 0x80; value >>= 7) out.push_back(static_cast<char>(value | 0x80));
  out.push_back(static_cast<char>(value));
}

// Reads one part after the other; nothing once the bytes have ended or were wrong.
class Parts {
 public:
  explicit Parts(const SharedBytes& bytes) : bytes_(bytes) {}

  std::size_t left() const { return bytes_.size() - at_; }

  std::optional<SharedBytes> Take(std::size_t size) {
    if (size > left()) return std::nullopt;
    return bytes_.Slice(std::exchange(at_, at_ + size), size);
  }
  std::optional<std::uint32_t> TakeVarint() {
    const std::byte* const begin = bytes_.data() + at_;
    std::uint64_t value = 0;
    const std::byte* const end = records::ReadRawVarint(begin, bytes_.data() + bytes_.size(),
                                                        records::kVarint32BytesMax, value);
    if (end == nullptr || value > UINT32_MAX) return std::nullopt;
    at_ += static_cast<std::size_t>(end - begin);
    return static_cast<std::uint32_t>(value);
  }

 private:
  const SharedBytes& bytes_;
  std::size_t at_ = 0;
};

std::optional<ShippedBatch> TakeEntry(Parts& parts) {
  const auto type = parts.Take(1);
  if (!type || type->text().front() != kPut) return std::nullopt;
  const auto slot = parts.TakeVarint();
  const auto key_bytes = slot ? parts.TakeVarint() : std::nullopt;
  if (key_bytes != kKeyBytes) return std::nullopt;
  const auto key = parts.Take(kKeyBytes);
  const auto size = key ? parts.TakeVarint() : std::nullopt;
  auto value = size ? parts.Take(*size) : std::nullopt;
  if (!value) return std::nullopt;
  return ShippedBatch{.slot = *slot,
                      .last_offset = Offset(LoadBigEndian<std::int64_t>(key->data())),
                      .bytes = std::move(*value)};
}

std::unexpected<Error> Broken() {
  return Fail(Errc::kCorrupt, "malformed WriteBatch of record batches");
}

}  // namespace

std::vector<SharedBytes> PackShippedBatches(std::span<const ShippedBatch> batches) {
  if (batches.empty()) return {};
  // What stands before each value, in one run; the pieces are slices of it.
  std::string glue(kHeadBytes, '\0');
  glue.reserve(kHeadBytes + batches.size() * kGlueBytesMax);
  const auto count = static_cast<std::uint32_t>(batches.size());
  std::memcpy(glue.data() + kSequenceBytes, &count, sizeof count);
  std::vector<std::size_t> ends;
  ends.reserve(batches.size());
  for (const ShippedBatch& batch : batches) {
    glue.push_back(kPut);
    AppendPlainVarint(glue, batch.slot);
    AppendPlainVarint(glue, kKeyBytes);
    char key[kKeyBytes];
    StoreBigEndian(key, batch.last_offset.value());
    glue.append(key, sizeof key);
    AppendPlainVarint(glue, static_cast<std::uint32_t>(batch.bytes.size()));
    ends.push_back(glue.size());
  }
  const SharedBytes run = SharedBytes::Own(std::move(glue));
  std::vector<SharedBytes> pieces;
  pieces.reserve(2 * batches.size());
  std::size_t begin = 0;
  for (std::size_t i = 0; i < batches.size(); begin = ends[i++]) {
    pieces.push_back(run.Slice(begin, ends[i] - begin));
    pieces.push_back(batches[i].bytes);
  }
  return pieces;
}

Result<std::vector<ShippedBatch>> UnpackShippedBatches(const SharedBytes& bytes) {
  std::vector<ShippedBatch> batches;
  if (bytes.empty()) return batches;
  Parts parts(bytes);
  const auto head = parts.Take(kHeadBytes);
  if (!head || !std::ranges::all_of(head->text().substr(0, kSequenceBytes),
                                    [](char byte) { return byte == '\0'; })) {
    return Broken();
  }
  std::uint32_t count = 0;
  std::memcpy(&count, head->data() + kSequenceBytes, sizeof count);
  if (count > parts.left() / kEntryBytesMin) return Broken();
  batches.reserve(count);
  for (std::uint32_t i = 0; i < count; ++i) {
    std::optional<ShippedBatch> batch = TakeEntry(parts);
    if (!batch) return Broken();
    batches.push_back(std::move(*batch));
  }
  if (parts.left() != 0) return Broken();
  return batches;
}

}  // namespace gneiss::engine
