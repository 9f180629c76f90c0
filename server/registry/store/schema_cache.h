// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstddef>
#include <map>

#include "protocol/base/mutex.h"
#include "server/registry/store/entry.h"

namespace gneiss::registry {

// The parsed form of recently used versions, bounded by the size of their texts.
// Threads: any.
class SchemaCache {
 public:
  static constexpr std::size_t kTextBytesMax = std::size_t{8} << 20;

  SchemaPtr Find(const EntryPtr& entry);
  void Insert(const EntryPtr& entry, SchemaPtr schema, std::size_t text_bytes);
  void Clear();

 private:
  Mutex mutex_;
  std::map<EntryPtr, SchemaPtr> schemas_ GUARDED_BY(mutex_);
  std::size_t text_bytes_ GUARDED_BY(mutex_) = 0;
};

}  // namespace gneiss::registry
