// SPDX-License-Identifier: Apache-2.0
#include "engine/tier/partition_bucket.h"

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

}  // namespace

Status PartitionBucket::Load() {
  const std::string key = ManifestKey(prefix_);
  const auto stored = store_.Get(key, std::nullopt);
  if (!stored && stored.error().code != Errc::kNotFound) return std::unexpected(stored.error());
  GNEISS_ASSIGN_OR_RETURN(Manifest found,
                          stored ? NamingKey(key, DecodeManifest(stored->bytes)) : Manifest());
  manifest_ = std::make_shared<const Manifest>(std::move(found));
  etag_ = stored ? stored->etag : "";
  return {};
}

Result<std::vector<std::string>> PartitionBucket::List() const {
  GNEISS_ASSIGN_OR_RETURN(auto keys, store_.List(prefix_));
  const auto is_object = [](const std::string& key) { return key.ends_with(".sst"); };
  if (has_manifest() || std::ranges::none_of(keys, is_object)) return keys;
  return Fail(Errc::kStorage,
              ManifestKey(prefix_) + " is missing: put it back, or delete the objects beside it");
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
  GNEISS_ASSIGN_OR_RETURN(const auto listed, List());
  return Replace(std::move(next), listed);
}

Status PartitionBucket::Put(const RemoteObject& object, const ObjectStore::Body& body) {
  return store_.Put(uncommitted_.emplace_back(ObjectKey(prefix_, object)), body);
}

Status PartitionBucket::Commit(Manifest next) {
  std::vector<std::string> dropped;
  for (const RemoteObject& object : manifest_->objects) {
    const auto same = next.From(object.end - 1);
    if (same.empty() || same.front() != object) dropped.push_back(ObjectKey(prefix_, object));
  }
  return Replace(std::move(next), dropped);
}

Status PartitionBucket::Replace(Manifest next, const std::vector<std::string>& candidates) {
  next.nonce = Uuid::Random();
  undecided_etag_ = etag_;
  GNEISS_ASSIGN_OR_RETURN(etag_, store_.PutIf(ManifestKey(prefix_), EncodeManifest(next), etag_));
  manifest_ = std::make_shared<const Manifest>(std::move(next));
  undecided_etag_.reset();
  uncommitted_.clear();
  return DeleteUnnamed(candidates);
}

Status PartitionBucket::DeleteUncommitted() {
  if (uncommitted_.empty()) return {};
  if (undecided_etag_) {
    GNEISS_RETURN_IF_ERROR(Load());
    if (!has_manifest() || etag_ == *undecided_etag_) return {};
  }
  GNEISS_RETURN_IF_ERROR(DeleteUnnamed(uncommitted_));
  uncommitted_.clear();
  return {};
}

Status PartitionBucket::DeleteUnnamed(const std::vector<std::string>& keys) const {
  if (keys.empty()) return {};
  std::set<std::string> unnamed(keys.begin(), keys.end());
  unnamed.erase(ManifestKey(prefix_));
  for (const RemoteObject& object : manifest_->objects) unnamed.erase(ObjectKey(prefix_, object));
  for (const std::string& key : unnamed) GNEISS_RETURN_IF_ERROR(store_.Delete(key));
  return {};
}

Result<std::string> PartitionBucket::Read(const RemoteObject& object,
                                          ObjectStore::Range range) const {
  GNEISS_ASSIGN_OR_RETURN(auto stored, store_.Get(ObjectKey(prefix_, object), range));
  return std::move(stored.bytes);
}

Result<ObjectTail> PartitionBucket::ReadTail(const RemoteObject& object) const {
  GNEISS_ASSIGN_OR_RETURN(const auto bytes, Read(object, {object.tail_at, object.tail_bytes}));
  return NamingKey(ObjectKey(prefix_, object), DecodeTail(bytes, object));
}

Result<std::optional<ObjectTail>> PartitionBucket::ReadLastTail() const {
  if (manifest_->objects.empty()) return std::nullopt;
  Result<ObjectTail> tail = ReadTail(manifest_->objects.back());
  if (tail) return std::move(*tail);
  const Error& error = tail.error();
  if (error.code != Errc::kNotFound && error.code != Errc::kCorrupt) return std::unexpected(error);
  GNEISS_ASSIGN_OR_RETURN(const auto stored, store_.Get(ManifestKey(prefix_), std::nullopt));
  if (stored.etag != etag_) return Fail(Errc::kWouldBlock, "the manifest has changed");
  LOG_EVERY_T(ERROR, 10) << "tiered storage: an object is lost: " << error.detail;
  return std::nullopt;
}

}  // namespace gneiss::engine::tier
