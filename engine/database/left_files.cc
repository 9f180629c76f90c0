// SPDX-License-Identifier: Apache-2.0
#include "engine/database/left_files.h"

#include <glog/logging.h>

#include <algorithm>
#include <string>
#include <system_error>
#include <vector>

#include "engine/base/rocks_status.h"
#include "engine/files/failed_sync.h"
#include "engine/files/log_frame.h"
#include "engine/files/numbered_files.h"
#include "engine/files/rocks_file_system.h"
#include "engine/files/wal_scan.h"
#include "engine/format/format.h"
#include "engine/segment/segment_rewrite.h"
#include "engine/segment/segment_scan.h"

namespace gneiss::engine {
namespace {

namespace fs = std::filesystem;

// Of a log that is being written; RocksDB takes it for none of its own.
constexpr char kUnfinishedLog[] = ".anew";
constexpr std::size_t kWrittenAtOnce = std::size_t{1} << 20;

// By age. What an interrupted start has left is removed.
Result<std::vector<fs::path>> FindLogs(const fs::path& database, rocksdb::FileSystem& files) {
  std::vector<std::string> names;
  GNEISS_RETURN_IF_ERROR(
      FromRocks(files.GetChildren(database, rocksdb::IOOptions(), &names, nullptr),
                "list " + database.string()));
  std::vector<fs::path> logs;
  for (const std::string& name : names) {
    if (name.ends_with(".log")) logs.push_back(database / name);
    if (name.ends_with(kUnfinishedLog)) {
      files.DeleteFile(database / name, rocksdb::IOOptions(), nullptr).PermitUncheckedError();
    }
  }
  std::ranges::sort(logs, ByNumber());
  return logs;
}

Status SyncLog(const fs::path& log, rocksdb::FileSystem& files) {
  std::unique_ptr<rocksdb::FSWritableFile> file;
  rocksdb::IOStatus synced = files.ReopenWritableFile(log, rocksdb::FileOptions(), &file, nullptr);
  if (synced.ok()) synced = file->Fsync(rocksdb::IOOptions(), nullptr);
  return FromRocks(synced, "sync " + log.string());
}

Status SyncNamesIn(const fs::path& directory, rocksdb::FileSystem& files) {
  return FromRocks(SyncNames(files, directory), "sync " + directory.string());
}

// Every record that can be read, into a new file: where the old one lies the disk may be bad.
Status ReplaceLog(const fs::path& log, const std::string& anew, rocksdb::FileSystem& files) {
  const std::string doing = "rewrite " + log.string();
  std::unique_ptr<rocksdb::FSWritableFile> file;
  GNEISS_RETURN_IF_ERROR(
      FromRocks(files.NewWritableFile(anew, rocksdb::FileOptions(), &file, nullptr), doing));
  wal::Framer framer;
  std::string text;
  const auto write = [&]() -> Status {
    const rocksdb::IOStatus written = file->Append(text, rocksdb::IOOptions(), nullptr);
    text.clear();
    return FromRocks(written, doing);
  };
  GNEISS_RETURN_IF_ERROR(ScanWal(log, [&](std::string_view record) -> Status {
    framer.Add(record, text);
    return text.size() < kWrittenAtOnce ? Status() : write();
  }));
  GNEISS_RETURN_IF_ERROR(write());
  rocksdb::IOStatus safe = file->Fsync(rocksdb::IOOptions(), nullptr);
  if (safe.ok()) safe = file->Close(rocksdb::IOOptions(), nullptr);
  GNEISS_RETURN_IF_ERROR(FromRocks(safe, doing));
  GNEISS_RETURN_IF_ERROR(
      FromRocks(files.RenameFile(anew, log, rocksdb::IOOptions(), nullptr), doing));
  return SyncNamesIn(log.parent_path(), files);
}

// Half a copy would take all the room that a full disk gets.
Status WriteLogAnew(const fs::path& log, rocksdb::FileSystem& files) {
  const std::string anew = log.string() + kUnfinishedLog;
  Status written = ReplaceLog(log, anew, files);
  if (!written) files.DeleteFile(anew, rocksdb::IOOptions(), nullptr).PermitUncheckedError();
  return written;
}

// Room is made by a broker that runs. Until a later start has written the file anew a power cut may
// take what it holds.
bool LacksRoom(const Status& written, const fs::path& database) {
  if (written || written.error().code != Errc::kDiskFull) return false;
  LOG(ERROR) << "no disk space to rewrite files after a failed fsync: free space and restart, or a "
                "power cut loses data path="
             << database.string() << " error=" << written.error().detail;
  return true;
}

// Whether this log is to be written anew though nothing in it is damaged.
bool IsInDoubt(const fs::path& log, rocksdb::FileSystem& files) {
  if (HasFailedSync(log.parent_path())) return true;
  const Status synced = SyncLog(log, files);
  if (synced) return false;
  LOG(WARNING) << "rewriting a write-ahead log error=" << synced.error().detail;
  NoteFailedSync(log.parent_path());  // a second fsync would say OK, now or at the next start
  return true;
}

// The last thing that the mark of a failed fsync asks for.
Status PrepareSegments(const fs::path& database,
                       const std::shared_ptr<rocksdb::FileSystem>& files) {
  if (!HasFailedSync(database)) return {};
  const Status written = RewriteOpenSegments(database / format::kSegmentsDirectory, files);
  if (LacksRoom(written, database)) return {};
  GNEISS_RETURN_IF_ERROR(written);
  ForgetFailedSync(database);
  return {};
}

}  // namespace

Status PrepareLeftFiles(const fs::path& database,
                        const std::shared_ptr<rocksdb::FileSystem>& files) {
  GNEISS_ASSIGN_OR_RETURN(const std::vector<fs::path> logs, FindLogs(database, *files));
  bool in_doubt = false;
  for (const fs::path& log : logs) {
    if (!IsInDoubt(log, *files)) continue;
    Status written = WriteLogAnew(log, *files);
    if (!written && !LacksRoom(written, database)) return written;
    in_doubt = in_doubt || !written;
  }
  return in_doubt ? Status() : PrepareSegments(database, files);
}

}  // namespace gneiss::engine
