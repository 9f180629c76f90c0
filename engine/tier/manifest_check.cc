// SPDX-License-Identifier: Apache-2.0
#include "engine/tier/manifest_check.h"

#include <glog/logging.h>
#include <algorithm>
#include <ranges>
#include <utility>
#include <vector>

namespace gneiss::engine::tier {
namespace {

// Keeps the earliest start of each epoch.
void SortEpochs(std::vector<format::EpochStart>& epochs) {
  std::ranges::sort(epochs, {},
                    [](const auto& one) { return std::pair(one.start_offset, one.epoch); });
  for (const format::EpochStart& one : std::exchange(epochs, {})) {
    if (epochs.empty() || one.epoch > epochs.back().epoch) epochs.push_back(one);
  }
}

// Sets the manifest's objects from the highest offset down. Those that overlap are dropped.
void ChainObjects(std::vector<RemoteObject> pool, Manifest& manifest, TimestampMs now) {
  std::erase_if(pool, std::mem_fn(&RemoteObject::is_placeholder));
  std::ranges::sort(pool, std::greater(), [](const RemoteObject& one) {
    return std::tuple(one.end, !one.is_lost(), -one.begin.value());
  });
  std::vector<RemoteObject>& chain = manifest.objects;
  chain.clear();
  for (const RemoteObject& one : pool) {
    const Offset begin = chain.empty() ? one.end : chain.back().begin;
    if (one.end > begin || one.end <= manifest.log_start) {
      manifest.dropped.push_back({one, now, one.end > manifest.log_start});
      continue;
    }
    if (one.end < begin) chain.push_back(RemoteObject::Placeholder(one.end, begin, now));
    chain.push_back(one);
  }
  std::ranges::reverse(chain);
  if (!chain.empty()) manifest.log_start = std::max(manifest.log_start, chain.front().begin);
}

void PadObjects(Manifest& manifest, BackupRange to, TimestampMs now) {
  std::vector<RemoteObject>& objects = manifest.objects;
  if (!objects.empty() && to.begin < objects.front().begin)
    objects.insert(objects.begin(),
                   RemoteObject::Placeholder(to.begin, objects.front().begin, now));
  manifest.log_start = objects.empty() ? to.begin : std::min(manifest.log_start, to.begin);
  if (manifest.end() < to.end)
    objects.push_back(RemoteObject::Placeholder(manifest.end(), to.end, now));
}

// Leader epochs cannot tell, since both owners have counted on from the same one.
Result<bool> EndsLikeLog(const PartitionBucket& bucket, const RemoteObject& object,
                         const RocksPartitionLog& log) {
  const auto view = log.GetTierView();
  if (object.end <= (view.tier ? view.tier->end : view.local.log_start)) return true;
  if (object.end > view.local.log_end) return false;
  GNEISS_ASSIGN_OR_RETURN(const auto tail, bucket.ReadLastTail({&object, 1}));
  GNEISS_ASSIGN_OR_RETURN(const ReadView own, log.Read(object.end - 1, {1, object.end}));
  if (!tail || own.batches.empty()) return false;
  bool is_same = false;
  const auto compare = [&](const auto&, const std::vector<SharedBytes>& batches) {
    is_same = !batches.empty() && batches.back().text() == own.batches.front().text();
    return Status();
  };
  GNEISS_RETURN_IF_ERROR(bucket.ReadBlocks(object, tail->From(object.end - 1), compare));
  return is_same;
}

}  // namespace

Status CheckObject(const PartitionBucket& bucket, RemoteObject& object, CheckDepth depth) {
  GNEISS_ASSIGN_OR_RETURN(const auto tail, bucket.ReadLastTail({&object, 1}));
  bool is_intact = tail.has_value();
  if (tail && (depth == CheckDepth::kAllBytes || object.is_lost())) {
    const auto check = [&](const auto&, const std::vector<SharedBytes>& batches) {
      is_intact = is_intact && !batches.empty();
      return Status();
    };
    GNEISS_RETURN_IF_ERROR(bucket.ReadBlocks(object, tail->blocks, check));
  }
  object.state = is_intact ? ObjectState::kIntact : std::max(object.state, ObjectState::kLost);
  return {};
}

Status AddUnnamedObjects(const PartitionBucket& bucket, Manifest& manifest, bool only_for_lost) {
  std::vector<RemoteObject> pool = manifest.objects;
  for (const std::string& key : bucket.Unnamed(bucket.listed())) {
    const std::optional<RemoteObject> named = ParseObjectKey(bucket.prefix(), key);
    if (!named) continue;
    const auto overlapped = manifest.From(named->begin);
    if (only_for_lost && (overlapped.empty() || !overlapped.front().is_lost())) continue;
    Status added = ConfirmingLoss([&]() -> Status {
      RemoteObject object = *named;
      object.begun_at = object.uploaded_at = bucket.now();
      GNEISS_ASSIGN_OR_RETURN(const std::string bytes, bucket.Read(object, std::nullopt));
      std::vector<format::EpochStart> epochs;
      GNEISS_RETURN_IF_ERROR(RecoverObject(bytes, object, epochs));
      if (bucket.listed().contains(key + kReplacedSuffix)) {
        manifest.dropped.push_back({object, bucket.now(), true});
      } else if (!only_for_lost || object.end <= overlapped.front().end) {
        pool.push_back(object);
        manifest.epochs.insert(manifest.epochs.end(), epochs.begin(), epochs.end());
      }
      return {};
    });
    if (!added && !IsLoss(added)) return added;
    LOG_IF(WARNING, !added) << "tiered storage: cannot read key=" << key
                            << " error=" << added.error().detail;
  }
  if (pool.size() == manifest.objects.size()) return {};
  const BackupRange before{manifest.log_start, manifest.end()};
  ChainObjects(std::move(pool), manifest, bucket.now());
  if (bucket.has_manifest()) PadObjects(manifest, before, bucket.now());
  SortEpochs(manifest.epochs);
  return {};
}

Result<bool> LoadAndCheck(PartitionBucket& bucket, RemoteUse use, Offset known_end) {
  const Status loaded = ConfirmingLoss([&bucket] { return bucket.Load(); });
  if (!loaded && !IsLoss(loaded)) return std::unexpected(loaded.error());
  GNEISS_RETURN_IF_ERROR(bucket.List());
  Manifest manifest = *bucket.manifest();
  for (RemoteObject& object : manifest.objects) {
    if (bucket.listed().contains(ObjectKey(bucket.prefix(), object)) == object.is_lost())
      GNEISS_RETURN_IF_ERROR(CheckObject(bucket, object, CheckDepth::kTails));
  }
  const bool is_outdated = manifest.end() < known_end;
  GNEISS_RETURN_IF_ERROR(
      AddUnnamedObjects(bucket, manifest, bucket.has_manifest() && !is_outdated));
  const bool is_rebuilt =
      !loaded || is_outdated || (!bucket.has_manifest() && !manifest.objects.empty());
  if (is_rebuilt) GNEISS_RETURN_IF_ERROR(bucket.CheckUnchanged());
  // Either use can go on from an empty backup.
  if (!bucket.has_manifest() || is_outdated)
    manifest.is_backup = use == RemoteUse::kBackup || !is_rebuilt;
  bucket.Assume(std::move(manifest));
  return is_rebuilt;
}

Status RevertTakeover(PartitionBucket& bucket, const RocksPartitionLog& log) {
  Manifest manifest = *bucket.manifest();
  std::vector<RemoteObject> pool = manifest.objects;
  manifest.log_start = log.offsets().log_start;
  for (const DroppedObject& one : std::exchange(manifest.dropped, {})) {
    if (one.is_replaced || one.object.end <= manifest.log_start) {
      manifest.dropped.push_back(one);
    } else {
      pool.push_back(one.object);
    }
  }
  ChainObjects(std::move(pool), manifest, bucket.now());
  for (; !manifest.objects.empty(); manifest.objects.pop_back()) {
    GNEISS_ASSIGN_OR_RETURN(const bool is_own, EndsLikeLog(bucket, manifest.objects.back(), log));
    if (is_own) break;
    GNEISS_RETURN_IF_ERROR(bucket.MarkReplaced(manifest.objects.back()));
    manifest.dropped.push_back({manifest.objects.back(), bucket.now(), true});
  }
  manifest.epochs = log.EpochStarts();
  std::erase_if(manifest.epochs,
                [&](const auto& one) { return one.start_offset >= manifest.end(); });
  for (RemoteObject& one : manifest.objects) one.state = std::min(one.state, ObjectState::kLost);
  manifest.is_diverged = false;
  manifest.clean_end = Offset(0);
  bucket.Assume(std::move(manifest));
  return {};
}

void PadToLog(PartitionBucket& bucket, const RocksPartitionLog& log) {
  Manifest manifest = *bucket.manifest();
  const BackupRange before{manifest.log_start, manifest.end()};
  const auto view = log.GetTierView();
  PadObjects(manifest, {log.offsets().log_start, view.tier ? view.tier->end : Offset(0)},
             bucket.now());
  for (const format::EpochStart& one : log.EpochStarts()) {
    const Offset at = one.start_offset;
    if (at < before.begin || (at >= before.end && at < manifest.end()))
      manifest.epochs.push_back(one);
  }
  SortEpochs(manifest.epochs);
  bucket.Assume(std::move(manifest));
}

}  // namespace gneiss::engine::tier
