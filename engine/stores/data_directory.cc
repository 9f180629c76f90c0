// SPDX-License-Identifier: Apache-2.0
#include "engine/stores/data_directory.h"

#include <fcntl.h>
#include <sys/file.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <optional>
#include <string>
#include <system_error>
#include <utility>

#include "engine/files/current_file.h"
#include "engine/files/numbered_files.h"
#include "engine/files/small_files.h"
#include "engine/files/store_directories.h"
#include "engine/format/format.h"
#include "protocol/base/private_directory.h"

namespace gneiss::engine {
namespace {

std::string Reason(int error) { return std::generic_category().message(error); }

}  // namespace

Result<std::unique_ptr<DataDirectory>> DataDirectory::Claim(const std::filesystem::path& path) {
  const std::error_code error = CreatePrivateDirectory(path);
  if (error) {
    return Fail(Errc::kStorage, "The data directory " + path.string() +
                                    " cannot be created: " + error.message() + ".");
  }
  const std::filesystem::path name = path / format::kFormatFile;
  const int file = ::open(name.c_str(), O_RDWR | O_CREAT | O_CLOEXEC, 0644);
  if (file < 0) {
    return Fail(Errc::kStorage,
                "The data directory " + path.string() + " is not writable: " + Reason(errno) + ".");
  }
  std::unique_ptr<DataDirectory> directory(new DataDirectory(path, file));
  if (::flock(file, LOCK_EX | LOCK_NB) != 0) {
    return Fail(Errc::kAlreadyExists,
                "The data directory " + path.string() + " is in use by another broker.");
  }
  GNEISS_RETURN_IF_ERROR(directory->CheckFormat());
  GNEISS_RETURN_IF_ERROR(directory->TakeId());
  GNEISS_RETURN_IF_ERROR(directory->FindStores());
  return directory;
}

DataDirectory::~DataDirectory() { ::close(file_); }

Status DataDirectory::CheckFormat() {
  std::array<char, 256> text;
  const ssize_t size = ::pread(file_, text.data(), text.size(), 0);
  if (size < 0) {
    return Fail(Errc::kStorage, "The data directory " + path_.string() +
                                    " is not readable: " + Reason(errno) + ".");
  }
  if (size == 0) return WriteFormat();  // new; a store is made only after this is written
  const Result<int> format = format::ParseFormatFile({text.data(), static_cast<std::size_t>(size)});
  if (!format) {
    return Fail(Errc::kCorrupt, "The data directory " + path_.string() +
                                    " has a FORMAT file that gneiss did not write.");
  }
  if (*format > format::kDirectoryFormat) {
    return Fail(Errc::kUnsupportedVersion, "The data directory " + path_.string() + " has format " +
                                               std::to_string(*format) +
                                               ", and this version knows formats up to " +
                                               std::to_string(format::kDirectoryFormat) + ".");
  }
  format_ = *format;
  return {};
}

Status DataDirectory::WriteFormat() {
  const std::string text = format::FormatFileText(format::kDirectoryFormat);
  const ssize_t written = ::pwrite(file_, text.data(), text.size(), 0);
  if (written != static_cast<ssize_t>(text.size()) || ::fsync(file_) != 0) {
    return Fail(Errc::kStorage, "The data directory " + path_.string() +
                                    " cannot be written to: " + Reason(errno) + ".");
  }
  return {};
}

// Written aside and renamed: a torn id would make the partitions here somebody else's.
Status DataDirectory::TakeId() {
  const std::filesystem::path name = path_ / format::kDirectoryIdFile;
  GNEISS_ASSIGN_OR_RETURN(const std::optional<std::string> text, BeginningOf(name));
  if (text) {
    const Result<Uuid> id = format::ParseDirectoryId(*text);
    if (!id) {
      return Fail(Errc::kCorrupt, "The data directory " + path_.string() +
                                      " has a DIRECTORY_ID file that gneiss did not write.");
    }
    id_ = *id;
    return {};
  }
  id_ = Uuid::Random();
  return ReplaceSmallFile(name, format::DirectoryIdText(id_));
}

Status DataDirectory::FindStores() {
  const auto stores = ListStores(path_);
  if (!stores) {
    return Fail(Errc::kStorage, "The data directory " + path_.string() + " is not readable: " +
                                    std::generic_category().message(stores.error().os_error) + ".");
  }
  for (const std::filesystem::path& store : *stores) {
    // One that cannot be looked into is offline, and the others are not.
    if (!HoldsDatabase(store) && !HasTablesOrWals(store).value_or(false)) continue;
    stores_.push_back(*format::ParseStoreDirectory(store.filename().string()));
  }
  std::ranges::sort(stores_);
  return {};
}

}  // namespace gneiss::engine
