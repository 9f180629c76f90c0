// SPDX-License-Identifier: Apache-2.0
#include "engine/tier/unstable_objects.h"

#include <algorithm>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace gneiss::engine::tier {

Result<std::int32_t> AddUnstableObjects(PartitionBucket& bucket) {
  Manifest manifest = *bucket.manifest();
  for (std::string_view key : bucket.listed()) {  // by offset
    if (!key.ends_with(kUnstableSuffix)) continue;
    key.remove_suffix(std::string_view(kUnstableSuffix).size());
    std::optional<RemoteObject> named = ParseObjectKey(bucket.prefix(), key);
    if (!named) continue;
    named->is_unstable = true;
    std::vector<format::EpochStart> epochs;
    const auto object = ConfirmingLoss([&, found = *named] -> Result<RemoteObject> {
      RemoteObject recovered = found;
      GNEISS_ASSIGN_OR_RETURN(const std::string bytes, bucket.Read(found, std::nullopt));
      GNEISS_RETURN_IF_ERROR(RecoverObject(bytes, recovered, epochs));
      return recovered;
    });
    if (!object && !IsLoss(object)) return std::unexpected(object.error());
    if (!object || object->end <= manifest.end()) continue;  // the deletion note tells of a loss
    if (object->begin > manifest.end())
      manifest.objects.push_back(
          RemoteObject::Placeholder(manifest.end(), object->begin, bucket.now()));
    manifest.objects.push_back(*object);
    for (const format::EpochStart& start : epochs) {
      if (manifest.epochs.empty() || start.epoch > manifest.epochs.back().epoch)
        manifest.epochs.push_back(start);
    }
  }
  if (manifest.objects.empty() || !manifest.objects.back().is_unstable) return 0;
  GNEISS_ASSIGN_OR_RETURN(const ObjectTail tail, bucket.ReadTail(manifest.objects.back()));
  const auto open =
      std::ranges::count(tail.aborted, manifest.end(), &AbortedTransaction::last_offset);
  bucket.Assume(std::move(manifest));
  return static_cast<std::int32_t>(open);
}

}  // namespace gneiss::engine::tier
