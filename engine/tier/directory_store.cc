// SPDX-License-Identifier: Apache-2.0
#include <fcntl.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <system_error>
#include <utility>

#include "engine/api/object_store.h"
#include "engine/base/descriptor.h"
#include "engine/base/rocks_status.h"
#include "engine/base/sync_directory.h"
#include "protocol/base/backoff.h"
#include "protocol/base/uuid.h"

namespace gneiss::engine {
namespace {

namespace fs = std::filesystem;

std::unexpected<Error> FailedCall(const char* doing, const fs::path& path) {
  const std::error_code error(errno, std::generic_category());
  return FromSystem(error, doing + (" " + path.string()));
}

std::string ETagOf(std::string_view bytes) {
  return std::to_string(std::hash<std::string_view>()(bytes));
}

Status WriteAndSync(const fs::path& path, const ObjectStore::Pieces& next) {
  const Descriptor file(path, O_WRONLY | O_CREAT | O_EXCL, 0600);
  if (!file.ok()) return FailedCall("create", path);
  while (true) {
    GNEISS_ASSIGN_OR_RETURN(std::string_view piece, next());
    if (piece.empty()) break;
    while (!piece.empty()) {
      const ssize_t written = ::write(file.get(), piece.data(), piece.size());
      if (written < 0) return FailedCall("write", path);
      piece.remove_prefix(static_cast<std::size_t>(written));
    }
  }
  if (::fsync(file.get()) != 0) return FailedCall("fsync", path);
  ::posix_fadvise(file.get(), 0, 0, POSIX_FADV_DONTNEED);  // the page cache is for the local log
  return {};
}

class DirectoryStore final : public ObjectStore {
 public:
  explicit DirectoryStore(fs::path root) : root_(std::move(root)) {}

  Result<Object> Get(const std::string& key, std::optional<Range> range) override {
    const fs::path path = root_ / key;
    const Descriptor file(path, O_RDONLY);
    if (!file.ok() && errno == ENOENT) {
      GNEISS_RETURN_IF_ERROR(CheckRoot());
      return Fail(Errc::kNotFound, path.string() + " is missing");
    }
    struct stat about{};
    if (!file.ok() || ::fstat(file.get(), &about) != 0) return FailedCall("open", path);
    const Range wanted = range.value_or(Range{0, static_cast<std::uint64_t>(about.st_size)});
    if (wanted.bytes > kGetBytesMax) return Fail(Errc::kStorage, path.string() + " is too large");
    Object object{std::string(wanted.bytes, '\0')};
    for (std::uint64_t done = 0; done < wanted.bytes;) {
      const ssize_t read = ::pread(file.get(), object.bytes.data() + done, wanted.bytes - done,
                                   static_cast<off_t>(wanted.at + done));
      if (read < 0) return FailedCall("read", path);
      if (read == 0) return Fail(Errc::kCorrupt, path.string() + " is truncated");
      done += static_cast<std::uint64_t>(read);
    }
    if (!range) object.etag = ETagOf(object.bytes);
    return object;
  }

  // Leaves room for manifests, without which nothing could expire, and for a log on this volume.
  Status Put(const std::string& key, const Body& body) override {
    constexpr std::uintmax_t kReserveBytes = 1 << 30;
    std::error_code error;
    const fs::space_info space = fs::space(root_, error);
    if (!error && space.available < std::min(kReserveBytes, space.capacity / 8))
      return Fail(Errc::kStorage, root_.string() + " is full: add space or lower the retention");
    GNEISS_RETURN_IF_ERROR(MakeParents(key));
    return Replace(root_ / key, body);
  }

  Result<std::string> PutIf(const std::string& key, std::string_view bytes,
                            const std::string& etag) override {
    GNEISS_RETURN_IF_ERROR(MakeParents(key));
    const fs::path path = root_ / key;
    const Descriptor lock(path.parent_path(), O_RDONLY | O_DIRECTORY);
    // Its holder may be a broker that is paused.
    const TimePoint deadline = Clock::System().Now() + std::chrono::seconds(5);
    Backoff backoff(std::chrono::milliseconds(1), std::chrono::milliseconds(100));
    while (!lock.ok() || ::flock(lock.get(), LOCK_EX | LOCK_NB) != 0) {
      if (errno != EWOULDBLOCK || !backoff.Sleep(deadline)) return FailedCall("lock", path);
    }
    const Result<Object> present = Get(key, std::nullopt);
    if (!present && present.error().code != Errc::kNotFound)
      return std::unexpected(present.error());
    if (etag != (present ? present->etag : ""))
      return Fail(Errc::kAlreadyExists, path.string() + " was changed by another writer");
    if (!key.starts_with("topics/")) RemoveTemporariesIn(path.parent_path());
    GNEISS_RETURN_IF_ERROR(Replace(path, BodyOf(bytes)));
    return ETagOf(bytes);
  }

  Status Delete(const std::string& key) override {
    const fs::path path = root_ / key;
    if (::unlink(path.c_str()) != 0)
      return errno == ENOENT ? CheckRoot() : FailedCall("delete", path);
    fs::path parent = fs::path(key).parent_path();
    while (parent.has_parent_path() && ::rmdir((root_ / parent).c_str()) == 0)
      parent = parent.parent_path();
    return {};
  }

  Result<std::vector<std::string>> List(const std::string& prefix) override {
    GNEISS_RETURN_IF_ERROR(CheckRoot());
    std::vector<std::string> keys;
    std::error_code error, ignored;
    fs::recursive_directory_iterator it(root_ / prefix, error);
    if (error == std::errc::no_such_file_or_directory) return keys;
    for (; !error && it != fs::end(it); it.increment(error)) {
      if (!it->is_directory(ignored)) keys.push_back(it->path().lexically_relative(root_));
    }
    if (error) return FromSystem(error, "list " + (root_ / prefix).string());
    return keys;
  }

 private:
  Status CheckRoot() const {
    std::error_code ignored;
    if (fs::is_directory(root_, ignored)) return {};
    return Fail(Errc::kStorage, root_.string() + " is not a directory: create or mount it");
  }

  // Always with an fsync: whoever has created one may not have got that far.
  Status MakeParents(const std::string& key) const {
    GNEISS_RETURN_IF_ERROR(CheckRoot());
    fs::path parent = root_;
    for (const fs::path& name : fs::path(key).parent_path()) {
      const fs::path child = parent / name;
      if (::mkdir(child.c_str(), 0700) != 0 && errno != EEXIST) return FailedCall("create", child);
      GNEISS_RETURN_IF_ERROR(SyncDirectory(std::exchange(parent, child)));
    }
    return {};
  }

  static constexpr char kTemporaryPrefix[] = "gneiss-";

  // No sweep covers the catalog and the reports. REQUIRES: the directory's lock.
  static void RemoveTemporariesIn(const fs::path& directory) {
    std::error_code error;
    for (fs::directory_iterator it(directory, error); !error && it != fs::end(it);
         it.increment(error)) {
      const std::string name = it->path().filename();
      if (name.starts_with(kTemporaryPrefix) && name.ends_with(".tmp"))
        ::unlink(it->path().c_str());
    }
  }

  // List shows a temporary file that a crash has left, so it is swept like any orphan.
  static Status Replace(const fs::path& path, const Body& body) {
    const fs::path temporary =
        path.parent_path() / (kTemporaryPrefix + Uuid::Random().ToString() + ".tmp");
    Status written = WriteAndSync(temporary, body());
    if (written && ::rename(temporary.c_str(), path.c_str()) != 0)
      written = FailedCall("rename to", path);
    if (written) return SyncDirectory(path.parent_path());
    ::unlink(temporary.c_str());
    return written;
  }

  const fs::path root_;
};

}  // namespace

ObjectStore::Body BodyOf(std::string_view bytes) {
  return [bytes] {
    return [rest = bytes]() mutable -> Result<std::string_view> { return std::exchange(rest, {}); };
  };
}

std::shared_ptr<ObjectStore> MakeDirectoryStore(fs::path root) {
  return std::make_shared<DirectoryStore>(std::move(root));
}

}  // namespace gneiss::engine
