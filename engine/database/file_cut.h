// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <rocksdb/status.h>

#include "engine/database/database.h"
#include "protocol/base/ids.h"
#include "protocol/base/result.h"

// When the end of a log is cut off, files that hold some of it go on telling of its offsets, times
// and bytes: retention and lookups by time would take them for those of what comes there next.
// Threads: any.
namespace gneiss::engine {

// Whether what was just deleted from `end` on is in the present memtable alone. Then no file will
// ever tell of it. REQUIRES: nothing is written to the family meanwhile.
bool IsInNoFile(const Family& family, Offset end);

// Whether all files can be read that RewriteAtCut would rewrite after DropFiles from `end` on.
bool CanRewriteAtCut(const Family& family, Offset end);

// Has the files written anew that hold some of what was deleted from `end` on. No deleted range is
// left, for which readers would not look. Blocks; others may go on writing. Errors: kDiskFull,
// kCorrupt when a file is damaged, kWouldBlock; the files are as good as before then.
Status RewriteAtCut(const Family& family, Offset end);

// Has RocksDB drop the files, but for those of level 0, of which all keys lie between these two,
// without reading them.
rocksdb::Status DropFiles(const Family& family, const rocksdb::Slice& first,
                          const rocksdb::Slice& last);

// Drops the files of level 0 without reading them. REQUIRES: all keys of the family are deleted,
// and DropFiles has emptied the other levels.
rocksdb::Status DropLevelZero(const Family& family);

}  // namespace gneiss::engine
