// SPDX-License-Identifier: Apache-2.0
#include "engine/database/batch_cursor.h"

#include <string>
#include <utility>

#include "engine/base/rocks_status.h"
#include "engine/format/format.h"
#include "protocol/base/big_endian.h"
#include "protocol/base/disk_wait.h"
#include "protocol/records/record_batch.h"

namespace gneiss::engine {
namespace {

constexpr std::size_t kLengthPosition = 8;
constexpr std::size_t kLastOffsetDeltaPosition = 23;

}  // namespace

std::shared_ptr<BatchCursor> BatchCursor::Open(std::shared_ptr<const Family> family, ReadTier tier,
                                               Pinning pinning) {
  return std::shared_ptr<BatchCursor>(new BatchCursor(std::move(family), tier, pinning));
}

BatchCursor::BatchCursor(std::shared_ptr<const Family> family, ReadTier tier, Pinning pinning)
    : family_(std::move(family)),
      tier_(tier),
      pinning_(pinning),
      segments_(family_->segments().segments()) {
  // A view of now: what is appended, dropped or rewritten later is none of ours.
  if (segments_ == nullptr) iterator();
}

rocksdb::Iterator& BatchCursor::iterator() {
  if (iterator_ != nullptr) return *iterator_;
  rocksdb::ReadOptions options;
  // A value stays where it is when the iterator moves on; without it wrong bytes were served.
  options.pin_data = pinning_ == Pinning::kKeep;
  // Where it looks for deleted ranges RocksDB before 8.7 steps over a file that it cannot open, and
  // over all that lies behind it in its level, without an error. No reader meets such a range: a
  // clone, and a log that begins anew, are rid of theirs before they have anything to read.
  options.ignore_range_deletions = true;
  if (tier_ == ReadTier::kMemory) options.read_tier = rocksdb::kMemtableTier;
  iterator_.reset(family_->db().NewIterator(options, family_->handle()));
  return *iterator_;
}

Status BatchCursor::Seek(Offset offset) {
  const DiskWait wait;
  stored_.reset();
  if (segments_ != nullptr && offset >= segments_->front()->begin()) return EnterSegments(offset);
  const format::BatchKey key = format::EncodeBatchKey(offset);
  iterator().Seek(rocksdb::Slice(key.data(), key.size()));
  return Load();
}

Status BatchCursor::Next() {
  if (!stored_) {
    iterator().Next();
    return Load();
  }
  const std::size_t next = stored_->index + 1;
  return ShowSegment((*segments_)[segment_]->At(next));
}

SharedBytes BatchCursor::Share() {
  if (stored_) return SharedBytes(stored_->owner(), bytes_);
  return SharedBytes(shared_from_this(), bytes_);
}

Status BatchCursor::EnterSegments(Offset offset) {
  verified_until_ = loaded_until_ = 0;
  for (segment_ = 0; segment_ < segments_->size(); ++segment_) {
    if ((*segments_)[segment_]->end() > offset) {
      return ShowSegment((*segments_)[segment_]->Find(offset));
    }
  }
  valid_ = false;
  return {};
}

// Nothing: the segment is over, and the next one follows.
Status BatchCursor::ShowSegment(Result<std::optional<Segment::StoredBatch>> batch) {
  valid_ = false;
  GNEISS_RETURN_IF_ERROR(batch);
  while (!*batch && ++segment_ < segments_->size()) {
    verified_until_ = loaded_until_ = 0;
    batch = (*segments_)[segment_]->At(0);
    GNEISS_RETURN_IF_ERROR(batch);
  }
  stored_ = std::move(*batch);
  if (!stored_) return {};
  base_offset_ = stored_->base_offset;
  last_offset_ = stored_->last_offset;
  if (tier_ == ReadTier::kAll && stored_->at >= verified_until_) {
    GNEISS_ASSIGN_OR_RETURN(verified_until_,
                            (*segments_)[segment_]->Load(*stored_, &loaded_until_));
  }
  bytes_ = stored_->contents();
  valid_ = true;
  return {};
}

Status BatchCursor::Load() {
  valid_ = false;
  if (!iterator_->Valid()) {
    GNEISS_RETURN_IF_ERROR(FromRocks(iterator_->status(), "read " + family_->name()));
    return segments_ != nullptr ? EnterSegments(segments_->front()->begin()) : Status();
  }
  GNEISS_ASSIGN_OR_RETURN(last_offset_, format::DecodeBatchKey(ToText(iterator_->key())));
  // Taken over since this cursor was opened.
  if (segments_ != nullptr && last_offset_ >= segments_->front()->begin()) {
    return EnterSegments(segments_->front()->begin());
  }
  bytes_ = ToBytes(iterator_->value());
  if (bytes_.size() >= records::kHeaderBytes) {
    const auto length = LoadBigEndian<std::int32_t>(bytes_.data() + kLengthPosition);
    const auto delta = LoadBigEndian<std::int32_t>(bytes_.data() + kLastOffsetDeltaPosition);
    base_offset_ = Offset(LoadBigEndian<std::int64_t>(bytes_.data()));
    if (last_offset_ - base_offset_ == delta &&
        static_cast<std::int64_t>(bytes_.size() - records::kBatchOverheadBytes) == length) {
      valid_ = true;
      return {};
    }
  }
  return Fail(Errc::kCorrupt, "batch and key disagree in " + family_->name() +
                                  " last_offset=" + std::to_string(last_offset_.value()));
}

}  // namespace gneiss::engine
