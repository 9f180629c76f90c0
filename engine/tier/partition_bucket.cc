// SPDX-License-Identifier: Apache-2.0
#include "engine/tier/partition_bucket.h"
#include "engine/files/data_blocks.h"

#include <algorithm>
#include <set>
#include <utility>

#include <glog/logging.h>

namespace gneiss::engine::tier {
namespace {

template <class T>
Result<T> NamingKey(const std::string& key, Result<T> decoded) {
  if (!decoded) decoded.error().detail.insert(0, key + ": ");
  return decoded;
}

std::vector<SharedBytes> BatchesOfBlock(const SharedBytes& block) {
  std::vector<SharedBytes> batches;
  for (sst::DataBlockReader reader(block.view()); reader.NextBatch();) {
    const auto at = static_cast<std::size_t>(reader.batch().data() - block.data());
    batches.push_back(block.Slice(at, reader.batch().size()));
  }
  return batches;
}

}  // namespace

Status PartitionBucket::Load() {
  const std::string key = ManifestKey(prefix_);
  const auto stored = store_.Get(key, std::nullopt);
  if (!stored && stored.error().code != Errc::kNotFound) return std::unexpected(stored.error());
  const Result<Manifest> found =
      stored ? NamingKey(key, DecodeManifest(stored->bytes)) : Manifest();
  Assume(found.value_or(Manifest()));
  has_manifest_ = stored && found;
  etag_ = stored ? stored->etag : "";
  if (!found) return std::unexpected(found.error());
  return {};
}

void PartitionBucket::Assume(Manifest manifest) {
  manifest_ = std::make_shared<const Manifest>(std::move(manifest));
}

Status PartitionBucket::List() {
  GNEISS_ASSIGN_OR_RETURN(const auto keys, store_.List(prefix_));
  listed_ = {keys.begin(), keys.end()};
  return {};
}

Status PartitionBucket::CheckUnchanged() const {
  const auto stored = store_.Get(ManifestKey(prefix_), std::nullopt);
  if (!stored && stored.error().code != Errc::kNotFound) return std::unexpected(stored.error());
  if (etag_ == (stored ? stored->etag : "")) return {};
  return Fail(Errc::kWouldBlock, "the manifest has changed");
}

// LIST comes before the write: an earlier writer can then no longer commit what is deleted here.
Status PartitionBucket::Claim(Manifest next, const RemoteOwner& owner, LeaderEpoch leader_epoch) {
  if (has_manifest() && (manifest_->owner.id != owner.id ||
                         std::pair(manifest_->owner.generation, manifest_->leader_epoch) >
                             std::pair(owner.generation, leader_epoch))) {
    return Fail(Errc::kFencedLeaderEpoch, "another broker has claimed " + ManifestKey(prefix_));
  }
  next.owner = owner;
  next.leader_epoch = leader_epoch;
  return Replace(std::move(next), std::exchange(listed_, {}));
}

Status PartitionBucket::Put(const RemoteObject& object, const ObjectStore::Body& body) {
  const std::string key = ObjectKey(prefix_, object);
  if (!object.is_unstable) uncommitted_.insert(key);
  return store_.Put(key, body);
}

Status PartitionBucket::MarkReplaced(const RemoteObject& object) {
  return store_.Put(ObjectKey(prefix_, object) + kReplacedSuffix, BodyOf("\n"));
}

bool PartitionBucket::IsPastDelay(const DroppedObject& dropped) const {
  return std::max<TimestampMs>(rules_.guarded_now - dropped.dropped_at, 0) >=
         rules_.delete_delay.count();
}

Status PartitionBucket::PurgeDropped() {
  const auto is_due = std::bind_front(&PartitionBucket::IsPastDelay, this);
  return std::ranges::any_of(manifest_->dropped, is_due) ? Commit(*manifest_) : Status();
}

Status PartitionBucket::Replace(Manifest next, std::set<std::string> candidates) {
  for (const RemoteObject& object : manifest_->objects) {
    const auto same = next.From(object.end - 1);
    if (object.is_placeholder() || (!same.empty() && same.front().nonce == object.nonce)) continue;
    const bool has_expired = object.begin < next.log_start;
    if (has_expired || object.is_lost()) next.dropped.push_back({object, now(), !has_expired});
    candidates.insert(ObjectKey(prefix_, object));
  }
  for (const DroppedObject& one : next.dropped) {
    if (!IsPastDelay(one)) continue;
    candidates.insert(ObjectKey(prefix_, one.object));
    if (one.is_replaced) candidates.insert(ObjectKey(prefix_, one.object) + kReplacedSuffix);
  }
  std::erase_if(next.dropped, std::bind_front(&PartitionBucket::IsPastDelay, this));
  next.nonce = Uuid::Random();
  undecided_etag_ = etag_;
  const std::string bytes = EncodeManifest(next);
  GNEISS_ASSIGN_OR_RETURN(etag_, store_.PutIf(ManifestKey(prefix_), bytes, etag_));
  Assume(std::move(next));
  has_manifest_ = true;
  undecided_etag_.reset();
  candidates.merge(std::exchange(uncommitted_, {}));
  return DeleteUnnamed(std::move(candidates));
}

Status PartitionBucket::DeleteUncommitted() {
  if (uncommitted_.empty()) return {};
  // A successor that rebuilds the manifest may adopt them.
  GNEISS_RETURN_IF_ERROR(Load());
  if (!has_manifest() || manifest_->HasLost() || etag_ == undecided_etag_) return {};
  GNEISS_RETURN_IF_ERROR(DeleteUnnamed(uncommitted_));
  uncommitted_.clear();
  return {};
}

std::set<std::string> PartitionBucket::Unnamed(std::set<std::string> keys) const {
  if (keys.empty()) return keys;
  keys.erase(ManifestKey(prefix_));
  for (const RemoteObject& object : manifest_->objects) keys.erase(ObjectKey(prefix_, object));
  for (const DroppedObject& one : manifest_->dropped) {
    keys.erase(ObjectKey(prefix_, one.object));
    keys.erase(ObjectKey(prefix_, one.object) + kReplacedSuffix);
  }
  return keys;
}

Status PartitionBucket::DeleteUnnamed(std::set<std::string> keys) const {
  for (const std::string& key : Unnamed(std::move(keys)))
    GNEISS_RETURN_IF_ERROR(store_.Delete(key));
  return {};
}

Result<std::string> PartitionBucket::Read(const RemoteObject& object,
                                          std::optional<ObjectStore::Range> range) const {
  GNEISS_ASSIGN_OR_RETURN(auto stored, store_.Get(ObjectKey(prefix_, object), range));
  return std::move(stored.bytes);
}

Result<ObjectTail> PartitionBucket::ReadTail(const RemoteObject& object) const {
  return ConfirmingLoss([&]() -> Result<ObjectTail> {
    const ObjectStore::Range range{object.tail_at, object.tail_bytes};
    GNEISS_ASSIGN_OR_RETURN(const auto bytes, Read(object, range));
    return NamingKey(ObjectKey(prefix_, object), DecodeTail(bytes, object));
  });
}

Result<std::optional<ObjectTail>> PartitionBucket::ReadLastTail(
    std::span<const RemoteObject> objects) const {
  if (objects.empty()) return std::nullopt;
  Result<ObjectTail> tail = ReadTail(objects.back());
  if (tail) return std::move(*tail);
  if (!IsLoss(tail)) return std::unexpected(tail.error());
  GNEISS_RETURN_IF_ERROR(CheckUnchanged());
  LOG_EVERY_T(ERROR, 10) << "tiered storage: an object is lost: " << tail.error().detail;
  return std::nullopt;
}

Status PartitionBucket::ReadBlocks(const RemoteObject& object,
                                   std::span<const ObjectTail::Block> blocks,
                                   const BlockVisitor& visit) const {
  constexpr std::uint64_t kGetBytes = 2 << 20;
  SharedBytes ahead;  // from the current block on
  for (; !blocks.empty(); blocks = blocks.subspan(1)) {
    const ObjectTail::Block& block = blocks.front();
    const auto bytes = ConfirmingLoss([&]() -> Result<SharedBytes> {
      SharedBytes read = std::exchange(ahead, {});
      if (read.size() == 0) {
        ObjectStore::Range range{.at = block.at};
        for (auto one = blocks.begin(); one != blocks.end() && range.bytes < kGetBytes; ++one)
          range.bytes += one->bytes;
        GNEISS_ASSIGN_OR_RETURN(std::string stored, Read(object, range));
        read = SharedBytes::Own(std::move(stored));
      }
      GNEISS_RETURN_IF_ERROR(VerifyBlock(read.text().substr(0, block.bytes), block));
      ahead = read.Slice(block.bytes, read.size() - block.bytes);
      return read.Slice(0, block.bytes);
    });
    if (!bytes && !IsLoss(bytes)) return std::unexpected(bytes.error());
    if (!bytes) GNEISS_RETURN_IF_ERROR(CheckUnchanged());
    GNEISS_RETURN_IF_ERROR(
        visit(block, bytes ? BatchesOfBlock(*bytes) : std::vector<SharedBytes>()));
  }
  return {};
}

}  // namespace gneiss::engine::tier
