// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <atomic>
#include <memory>
#include <span>
#include <string>
#include <utility>

#include "engine/api/object_store.h"
#include "engine/log/remote_log.h"
#include "engine/tier/bucket_format.h"
#include "engine/tier/download_cache.h"
#include "engine/tier/object_format.h"

namespace gneiss::engine::tier {

// RemoteReader reads one partition's objects through the cache. Threads: any.
class RemoteReader final : public RemoteLog, public std::enable_shared_from_this<RemoteReader> {
 public:
  RemoteReader(std::shared_ptr<ObjectStore> store, std::shared_ptr<DownloadCache> cache,
               std::string prefix, std::function<void()> wake)
      : store_(std::move(store)),
        cache_(std::move(cache)),
        prefix_(std::move(prefix)),
        wake_(std::move(wake)) {}

  Result<ReadView> Read(Offset from, const ReadLimits& limits) override;
  bool Watch(Offset from, const std::function<void()>& wake) override;
  Result<std::optional<TimestampOffset>> Find(const TimeQuery& query) override;
  std::optional<TimestampMs> TimestampNear(Offset offset) override;
  std::optional<std::uint64_t> StoredBytes() override;
  void WakeTask() override { wake_(); }

  // Until the first call, a read downloads the manifest itself.
  void SetManifest(std::shared_ptr<const Manifest> manifest) EXCLUDES(mutex_);
  // Whether an object was found missing since the last call.
  bool TakeMissing() { return has_missed_.exchange(false); }
  bool has_missed() const { return has_missed_; }

 private:
  using Block = ObjectTail::Block;
  using Need = DownloadCache::Need;
  using Wake = DownloadCache::Wake;
  template <class T>
  using Cached = Result<std::shared_ptr<const T>>;

  Result<ReadView> ReadOrWatch(Offset from, const ReadLimits& limits, const Wake& wake);
  void ReadAhead(const Manifest& manifest, Offset from, Offset to);
  Status SearchObject(const RemoteObject& object, const TimeQuery& query,
                      std::optional<TimestampOffset>& best);

  // One that covers [from, to).
  Cached<Manifest> ManifestOf(Offset from, Offset to, const Wake& wake) EXCLUDES(mutex_);
  Cached<ObjectTail> TailOf(const RemoteObject& object, Need need, const Wake& wake);
  Cached<std::string> BytesOf(const RemoteObject& object, const Block& block, const Wake& wake);
  // Downloads consecutive blocks with one request.
  bool StartBlocks(const RemoteObject& object, std::span<const Block> blocks, Need need);
  template <class T, class Decode>
  void StartDecoded(const DownloadCache::Part& part, Need need, std::string key,
                    std::optional<ObjectStore::Range> range, Decode decode);
  std::unexpected<Error> Report(const std::string& key, const Error& error);

  const std::shared_ptr<ObjectStore> store_;
  const std::shared_ptr<DownloadCache> cache_;
  const std::string prefix_;
  const std::function<void()> wake_;
  const DownloadCache::Key manifest_key_{Uuid::Random(), 0};
  std::atomic<bool> has_missed_ = false;
  Mutex mutex_;
  std::shared_ptr<const Manifest> manifest_ GUARDED_BY(mutex_);
};

}  // namespace gneiss::engine::tier
