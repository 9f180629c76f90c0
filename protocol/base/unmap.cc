// SPDX-License-Identifier: Apache-2.0
#include "protocol/base/unmap.h"

#include <sys/mman.h>

#include <new>

#include "protocol/base/worker.h"

namespace gneiss {
namespace {

thread_local bool unmaps_in_background = false;

void UnmapNow(std::span<const std::byte> mapping) {
  ::munmap(const_cast<std::byte*>(mapping.data()), mapping.size());
}

}  // namespace

void UnmapInBackgroundForThisThread() { unmaps_in_background = true; }

void Unmap(std::span<const std::byte> mapping) try {
  // Its thread may outlive main. Linux allows 65530 mappings by default.
  static auto& worker = *new Worker("unmap", {.queued_max = 65530});
  if (!unmaps_in_background || !worker.Post([mapping] { UnmapNow(mapping); })) UnmapNow(mapping);
} catch (const std::bad_alloc&) {
  UnmapNow(mapping);
}

}  // namespace gneiss
