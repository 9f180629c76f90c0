// SPDX-License-Identifier: Apache-2.0
//
// Replaces DBImpl::WriteOptionsFile through the dynamic linker, as rocksdb_crc32c.cc does. It
// leaves other databases of the process alone, so libgneiss.so has it too. Where the replacement
// does not take effect, RocksDB writes the files, which is only slower.
#include "engine/rocks/rocksdb_options_file.h"

#include <dlfcn.h>
#include <rocksdb/file_system.h>

#include <string_view>

#if GNEISS_ROCKSDB_NEEDS_OPTIONS_FILE
#define GNEISS_OPTIONS_FILE_SYMBOL "_ZN7rocksdb6DBImpl16WriteOptionsFileERKNS_12WriteOptionsEb"

// DBImpl has DB as its only base class.
rocksdb::Status GneissWriteOptionsFile(rocksdb::DB* db, const rocksdb::WriteOptions& options,
                                       bool holds_mutex) __asm__(GNEISS_OPTIONS_FILE_SYMBOL);

rocksdb::Status GneissWriteOptionsFile(rocksdb::DB* db, const rocksdb::WriteOptions& options,
                                       bool holds_mutex) {
  static const auto original = reinterpret_cast<decltype(&GneissWriteOptionsFile)>(
      dlsym(RTLD_NEXT, GNEISS_OPTIONS_FILE_SYMBOL));
  const std::string_view file_system = db->GetFileSystem()->Name();
  if (file_system == gneiss::engine::kFileSystemWithoutOptionsFiles) return rocksdb::Status::OK();
  return original(db, options, holds_mutex);
}
#endif
