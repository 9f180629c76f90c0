// SPDX-License-Identifier: Apache-2.0
#include "server/registry/store/schema_cache.h"

#include <utility>

namespace gneiss::registry {

SchemaPtr SchemaCache::Find(const EntryPtr& entry) {
  const MutexLock lock(mutex_);
  const auto found = schemas_.find(entry);
  return found != schemas_.end() ? found->second : nullptr;
}

void SchemaCache::Insert(const EntryPtr& entry, SchemaPtr schema, std::size_t text_bytes) {
  constexpr std::size_t kOverheadBytes = 2048;  // bounds the number of small schemas
  std::map<EntryPtr, SchemaPtr> evicted;        // freed after the lock is released
  const MutexLock lock(mutex_);
  if (text_bytes_ + text_bytes > kTextBytesMax) {
    evicted.swap(schemas_);
    text_bytes_ = 0;
  }
  if (schemas_.emplace(entry, std::move(schema)).second) text_bytes_ += text_bytes + kOverheadBytes;
}

void SchemaCache::Clear() {
  const MutexLock lock(mutex_);
  schemas_.clear();
  text_bytes_ = 0;
}

}  // namespace gneiss::registry
