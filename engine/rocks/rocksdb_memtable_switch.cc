// SPDX-License-Identifier: Apache-2.0
//
// DBImpl::SwitchMemtable fragments the range tombstones of the old memtable even if it could not
// create the new WAL, as on a full XFS. That memtable stays active, and the next switch asserts
// that they are not fragmented yet. Only an immutable memtable needs the fragments, so a failing
// switch skips the call. Linked as rocksdb_crc32c.cc is.
#include "engine/rocks/rocksdb_memtable_switch.h"

#include <dlfcn.h>

#include <utility>

#include "engine/rocks/rocksdb_releases.h"

#if GNEISS_ROCKSDB_FRAGMENTS_AFTER_FAILURE
#define GNEISS_FRAGMENT_SYMBOL "_ZN7rocksdb8MemTable34ConstructFragmentedRangeTombstonesEv"

extern "C" void gneiss_fragment_range_tombstones(void* memtable) __asm__(GNEISS_FRAGMENT_SYMBOL);

void gneiss_fragment_range_tombstones(void* memtable) {
  static const auto original =
      reinterpret_cast<void (*)(void*)>(dlsym(RTLD_NEXT, GNEISS_FRAGMENT_SYMBOL));
  if (!std::exchange(gneiss::engine::memtable_switch_fails, false)) original(memtable);
}
#endif
