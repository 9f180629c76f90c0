// SPDX-License-Identifier: Apache-2.0
#include "engine/tier/object_format.h"

#include <algorithm>

#include "engine/api/object_store.h"
#include "engine/files/data_blocks.h"
#include "engine/format/value_codec.h"
#include "protocol/base/crc32c.h"
#include "protocol/base/hex.h"
#include "protocol/base/text.h"
#include "protocol/records/record_batch.h"

namespace gneiss::engine::tier {
namespace {

// ON DISK: never rename.
constexpr char kBlocksProperty[] = "gneiss.blocks";
constexpr char kAbortedProperty[] = "gneiss.aborted";
constexpr char kProducersProperty[] = "gneiss.producers";
constexpr char kNonceProperty[] = "gneiss.nonce";

constexpr std::int64_t kObjectBlockBytes = 256 << 10;
constexpr std::size_t kObjectProducersMax = 5000;  // each reader downloads them

Status DecodeBlockList(std::string_view text, const RemoteObject& object, ObjectTail& tail) {
  format::ValueReader in(text);
  ObjectTail::Block block{.begin = object.begin, .end = object.begin};
  while (in.HasMore()) {
    block = {.begin = block.end,
             .end = Offset(in.Read<std::int64_t>()),
             .at = block.at + block.bytes,
             .bytes = in.Read<std::uint32_t>(),
             .max_timestamp = in.Read<std::int64_t>()};
    if (block.end <= block.begin || block.bytes == 0 || block.bytes > object.tail_at - block.at)
      return Fail(Errc::kCorrupt, "its list of blocks is invalid");
    tail.blocks.push_back(block);
  }
  if (block.end != object.end) return Fail(Errc::kCorrupt, "its list of blocks is incomplete");
  return in.Finish(kBlocksProperty);
}

}  // namespace

std::span<const ObjectTail::Block> ObjectTail::From(Offset offset) const {
  return {std::ranges::upper_bound(blocks, offset, {}, &Block::end), blocks.end()};
}

Result<ObjectTail> DecodeTail(std::string_view bytes, const RemoteObject& object) {
  auto properties = sst::ReadProperties(bytes, object.tail_at);
  if (!properties) return Fail(Errc::kCorrupt, "its properties are damaged");
  if ((*properties)[kNonceProperty] != object.nonce.ToString())
    return Fail(Errc::kCorrupt, "it is not the object that the manifest names");
  ObjectTail tail;
  GNEISS_RETURN_IF_ERROR(DecodeBlockList((*properties)[kBlocksProperty], object, tail));
  format::ValueReader in((*properties)[kAbortedProperty]);
  GNEISS_RETURN_IF_ERROR(in.ReadVersion(kAbortedProperty));
  while (in.HasMore()) {
    tail.aborted.push_back(
        {ProducerId(in.ReadVarlong()), Offset(in.ReadVarlong()), Offset(in.ReadVarlong())});
  }
  GNEISS_RETURN_IF_ERROR(in.Finish(kAbortedProperty));
  tail.producers = std::move((*properties)[kProducersProperty]);
  return tail;
}

Status VerifyBlock(std::string_view bytes, const ObjectTail::Block& block) {
  sst::DataBlockReader reader(AsBytes(bytes));
  Offset end = kNoOffset;
  while (reader.NextBatch()) end = reader.last_offset() + 1;
  if (reader.FinishBlock() && reader.left() == 0 && end == block.end) return {};
  return Fail(Errc::kCorrupt, "the block at byte " + std::to_string(block.at) + " is damaged");
}

Status RecoverObject(std::string_view bytes, RemoteObject& object,
                     std::vector<format::EpochStart>& epochs) {
  auto properties = sst::ReadProperties(bytes, 0).value_or(sst::Properties());
  std::uint64_t tail_at = 0;
  for (format::ValueReader in(properties[kBlocksProperty]); in.HasMore();) {
    object.end = Offset(in.Read<std::int64_t>());
    tail_at += in.Read<std::uint32_t>();
    object.max_timestamp = std::max(object.max_timestamp, in.Read<std::int64_t>());
  }
  if (tail_at == 0 || tail_at >= bytes.size() || object.end > Offset(INT64_MAX / 2))
    return Fail(Errc::kCorrupt, "its properties are damaged");
  object.tail_at = static_cast<std::uint32_t>(tail_at);
  object.tail_bytes = static_cast<std::uint32_t>(bytes.size() - tail_at);
  GNEISS_ASSIGN_OR_RETURN(const ObjectTail tail, DecodeTail(bytes.substr(tail_at), object));
  for (const ObjectTail::Block& block : tail.blocks) {
    const std::string_view stored = bytes.substr(block.at, block.bytes);
    if (!VerifyBlock(stored, block)) {
      object.state = ObjectState::kLost;
      continue;
    }
    for (sst::DataBlockReader reader(AsBytes(stored)); reader.NextBatch();) {
      GNEISS_ASSIGN_OR_RETURN(const auto header, records::BatchHeader::Parse(reader.batch()));
      object.batch_bytes += static_cast<std::uint32_t>(reader.batch().size());
      if (epochs.empty() || epochs.back().epoch != header.leader_epoch)
        epochs.push_back({header.leader_epoch, header.base_offset});
    }
  }
  return {};
}

ObjectWriter::ObjectWriter(const PartitionLog& log, const Plan& plan)
    : log_(log), plan_(plan), object_(plan.object) {
  object_.end = object_.begin;
  for (const auto& [id, fact] : plan.producers) {
    if (!ProducerState::IsIdleSince(fact, plan.idle_since)) producers_.Restore(id, fact);
  }
}

// Those with an open transaction, then the most recent.
format::Producers ObjectWriter::Producers() const {
  format::Producers all(producers_.entries().begin(), producers_.entries().end());
  std::ranges::sort(all, std::greater(), [](const auto& one) {
    const auto& [id, fact] = one;
    const Offset last = fact.batches.empty() ? kNoOffset : fact.batches.front().last_offset;
    return std::tuple(fact.txn_first_offset, fact.last_update, last, id);
  });
  while (all.size() > kObjectProducersMax && all.back().second.txn_first_offset == kNoOffset)
    all.pop_back();
  return all;
}

Result<std::string_view> ObjectWriter::Next() {
  piece_.clear();
  if (object_.tail_bytes != 0) return piece_;
  // A read may end early at a file's end. Blocks must not depend on that, since files are merged.
  const std::int64_t room =
      std::min(kObjectBlockBytes, plan_.batch_bytes_max - object_.batch_bytes);
  ReadView block;
  for (Offset next = object_.end; next < plan_.object.end && std::cmp_less(block.bytes, room);) {
    const ReadLimits limits{static_cast<std::size_t>(room) - block.bytes, plan_.object.end};
    GNEISS_ASSIGN_OR_RETURN(const ReadView view, log_.Read(next, limits));
    if (view.batches.empty()) break;
    for (std::size_t i = 0; i < view.batches.size(); ++i) block.batches.AddFrom(view.batches, i);
    block.bytes += view.bytes;
    GNEISS_ASSIGN_OR_RETURN(const auto last,
                            records::BatchHeader::Parse(view.batches.back().view()));
    next = last.next_offset();
  }
  GNEISS_RETURN_IF_ERROR(block.batches.empty() ? WriteTail() : WriteBlock(block));
  if (piece_.size() > ObjectStore::kGetBytesMax)
    return Fail(Errc::kMessageTooLarge, "a batch of more than 255 MiB cannot be uploaded");
  return piece_;
}

Status ObjectWriter::WriteBlock(const ReadView& view) {
  sst::BlockEnd end;
  TimestampMs max_timestamp = kNoTimestamp;
  for (const SharedBytes& stored : view.batches) {
    GNEISS_ASSIGN_OR_RETURN(const auto header, records::BatchHeader::Parse(stored.view()));
    end.AddEntry(static_cast<std::uint32_t>(piece_.size()));
    piece_ += sst::EntryHead(format::EncodeBatchKey(header.last_offset()), stored.size()).text();
    piece_ += stored.text();
    // The copy is verified, because a mapped page can be lost at any time.
    GNEISS_ASSIGN_OR_RETURN(const auto copy,
                            records::RecordBatchView::Parse(AsBytes(piece_).last(stored.size())));
    GNEISS_RETURN_IF_ERROR(copy.VerifyCrc());
    if (header.has_producer_id() && header.last_offset() >= plan_.producers_at) {
      GNEISS_ASSIGN_OR_RETURN(const auto marker, records::ReadMarker(copy));
      producers_.Replay(header, marker, object_.uploaded_at);
    }
    properties_.Add(
        {header.base_offset, header.last_offset(), header.max_timestamp, stored.size()});
    max_timestamp = std::max(max_timestamp, header.max_timestamp);
    object_.end = header.next_offset();
  }
  piece_ += end.Finish(Crc32c(AsBytes(piece_)));
  const auto bytes = static_cast<std::uint32_t>(piece_.size());
  index_.push_back({.handle = {object_.tail_at, bytes - sst::kTrailerBytes},
                    .last_key = format::EncodeBatchKey(object_.end - 1)});
  format::Put(block_list_, object_.end.value());
  format::Put(block_list_, bytes);
  format::Put(block_list_, max_timestamp);
  batches_ += view.batches.size();
  object_.tail_at += bytes;
  object_.batch_bytes += static_cast<std::uint32_t>(view.bytes);
  object_.max_timestamp = std::max(object_.max_timestamp, max_timestamp);
  return {};
}

Status ObjectWriter::WriteTail() {
  std::string aborted = format::NewValue();
  std::vector<AbortedTransaction> all = log_.AbortedTransactions(object_.begin, object_.end);
  all.insert(all.end(), plan_.open.begin(), plan_.open.end());
  for (const AbortedTransaction& txn : all) {
    records::AppendVarint(aborted, txn.producer_id.value());
    records::AppendVarint(aborted, txn.first_offset.value());
    records::AppendVarint(aborted, txn.last_offset.value());
  }
  // The log forgets aborted transactions with their local records.
  const LogOffsets now = log_.offsets();
  if (index_.empty() || now.log_start > object_.begin ||
      std::min(now.local_start, now.tiered_end) > object_.begin)
    return Fail(Errc::kOutOfRange, "records were deleted during their upload");
  constexpr std::size_t kSessionIdBytes = 10;  // RocksDB wants 20 digits of base 36
  const auto random = std::as_bytes(std::span(object_.nonce.bytes)).first(kSessionIdBytes);
  sst::TableFacts facts{.family_id = INT32_MAX,  // any column family may ingest it
                        .database_id = "gneiss",
                        .session_id = UpperCase(ToHex(AsText(random))),
                        .file_number = 1,
                        .entries = batches_,
                        .value_bytes = object_.batch_bytes,
                        .written_at = static_cast<std::uint64_t>(object_.uploaded_at / 1000),
                        .collected = properties_.Collected()};
  facts.collected.insert({{kBlocksProperty, block_list_},
                          {kAbortedProperty, aborted},
                          {kProducersProperty, format::EncodeProducers(Producers())},
                          {kNonceProperty, object_.nonce.ToString()}});
  piece_ = sst::TableEnd(index_, object_.tail_at, facts);
  object_.tail_bytes = static_cast<std::uint32_t>(piece_.size());
  return {};
}

}  // namespace gneiss::engine::tier
