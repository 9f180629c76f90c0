// SPDX-License-Identifier: Apache-2.0
#include "engine/files/manifest_scan.h"

#include <algorithm>
#include <array>
#include <cstdio>
#include <functional>
#include <limits>
#include <optional>
#include <string>
#include <string_view>
#include <system_error>
#include <vector>

#include "engine/files/list_directory.h"
#include "engine/files/numbered_files.h"
#include "engine/files/wal_scan.h"

namespace gneiss::engine {
namespace {

// db/version_edit.h of RocksDB. A MANIFEST has the frame of a WAL.
enum Tag : std::uint32_t {
  kComparator = 1,
  kLogNumber = 2,
  kNextFileNumber = 3,
  kLastSequence = 4,
  kDeletedFile = 6,
  kPrevLogNumber = 9,
  kMinLogNumberToKeep = 10,
  kNewFile4 = 103,
  kColumnFamily = 200,
  kColumnFamilyAdd = 201,
  kColumnFamilyDrop = 202,
  kMaxColumnFamily = 203,
  kInAtomicGroup = 300,
};
constexpr std::uint32_t kSafeToIgnore = 1u << 13;  // such fields tell their length
constexpr std::uint32_t kNewFileEnd = 1;
constexpr std::size_t kKeySuffixBytes = 8;  // sequence number and type, behind the user's key
constexpr std::uint64_t kNoFamily = std::numeric_limits<std::uint64_t>::max();

class Fields {
 public:
  explicit Fields(std::string_view bytes) : left_(bytes) {}

  bool at_end() const { return left_.empty(); }
  std::optional<std::uint64_t> Number() {
    std::uint64_t value = 0;
    for (unsigned shift = 0; shift < 64 && !left_.empty(); shift += 7) {
      const auto byte = static_cast<std::uint8_t>(left_.front());
      left_.remove_prefix(1);
      value |= std::uint64_t{byte & 0x7fu} << shift;
      if (byte < 0x80) return value;
    }
    return std::nullopt;
  }
  std::optional<std::string_view> Text() {
    const auto length = Number();
    if (!length || *length > left_.size()) return std::nullopt;
    const std::string_view text = left_.substr(0, *length);
    left_.remove_prefix(*length);
    return text;
  }

 private:
  std::string_view left_;
};

// What one record says: it is of one family.
struct Edit {
  std::uint64_t family = 0;
  std::optional<std::string> added;  // the family's name
  std::uint64_t newest_family = 0;   // of all; only where a MANIFEST begins
  std::uint64_t oldest_wal = 0, next_file = 0;
  bool dropped = false;
  struct File {
    std::uint64_t number = 0, bytes = 0;
    std::string_view smallest, largest;
  };
  std::vector<File> files;
  std::vector<std::uint64_t> deleted_files;  // some of which come back: they were moved
};

// False: not of a kind that is known.
bool TakeNewFile(Fields& fields, Edit& edit) {
  const auto level = fields.Number(), number = fields.Number(), size = fields.Number();
  const auto smallest = fields.Text(), largest = fields.Text();
  const auto oldest = fields.Number(), newest = fields.Number();
  if (!level || !number || !size || !smallest || !largest || !oldest || !newest) return false;
  for (auto tag = fields.Number(); tag != kNewFileEnd; tag = fields.Number()) {
    if (!tag || !fields.Text()) return false;
  }
  if (std::min(smallest->size(), largest->size()) < kKeySuffixBytes) return false;
  edit.files.push_back({.number = *number,
                        .bytes = *size,
                        .smallest = smallest->substr(0, smallest->size() - kKeySuffixBytes),
                        .largest = largest->substr(0, largest->size() - kKeySuffixBytes)});
  return true;
}

bool TakeField(std::uint64_t tag, Fields& fields, Edit& edit) {
  switch (tag) {
    case kLogNumber:
    case kLastSequence:
    case kPrevLogNumber:
    case kInAtomicGroup:
      return fields.Number().has_value();
    case kNextFileNumber:
    case kMinLogNumberToKeep: {
      const auto number = fields.Number();
      (tag == kNextFileNumber ? edit.next_file : edit.oldest_wal) = number.value_or(0);
      return number.has_value();
    }
    case kMaxColumnFamily: {
      const auto newest = fields.Number();
      if (newest) edit.newest_family = *newest;
      return newest.has_value();
    }
    case kDeletedFile: {
      const auto level = fields.Number(), number = fields.Number();
      if (level && number) edit.deleted_files.push_back(*number);
      return level && number;
    }
    case kNewFile4:
      return TakeNewFile(fields, edit);
    case kColumnFamily: {
      const auto family = fields.Number();
      if (family) edit.family = *family;
      return family.has_value();
    }
    case kColumnFamilyAdd: {
      const auto name = fields.Text();
      if (name) edit.added = *name;
      return name.has_value();
    }
    case kColumnFamilyDrop:
      edit.dropped = true;
      return true;
    default:
      return (tag == kComparator || (tag & kSafeToIgnore) != 0) && fields.Text();
  }
}

std::optional<Edit> ReadEdit(std::string_view record) {
  Fields fields(record);
  Edit edit;
  while (!fields.at_end()) {
    const auto tag = fields.Number();
    if (!tag || !TakeField(*tag, fields, edit)) return std::nullopt;
  }
  return edit;
}

std::string TableName(std::uint64_t number) {
  std::array<char, 32> name{};
  std::snprintf(name.data(), name.size(), "%06llu.sst", static_cast<unsigned long long>(number));
  return name.data();
}

// `is_whole` is reset if one cannot be read, whose files are then not known.
ManifestScan ScanInOrder(const std::vector<std::filesystem::path>& manifests, bool& is_whole) {
  std::map<std::uint64_t, std::string> names = {{kNoFamily, ""}, {0, "default"}};
  struct File {
    std::uint64_t family = kNoFamily;
    std::string smallest, largest;
    std::uint64_t bytes = 0;
  };
  std::map<std::uint64_t, File> files;
  std::uint64_t newest_family = 0, oldest_wal = 0;
  const std::function<Status(std::string_view)> take = [&](std::string_view record) -> Status {
    const std::optional<Edit> edit = ReadEdit(record);
    if (!edit) return {};
    if (edit->added) names[edit->family] = *edit->added;
    newest_family = std::max({newest_family, edit->newest_family, edit->added ? edit->family : 0});
    oldest_wal = std::max(oldest_wal, edit->oldest_wal);
    if (edit->dropped) names[edit->family].clear();
    for (const std::uint64_t file : edit->deleted_files) files[file].family = kNoFamily;
    for (const Edit::File& file : edit->files) {
      files[file.number] = {edit->family, std::string(file.smallest), std::string(file.largest),
                            file.bytes};
    }
    return {};
  };
  for (const std::filesystem::path& manifest : manifests) {
    if (!ScanWal(manifest, take)) is_whole = false;
  }
  ManifestScan scan;
  scan.oldest_wal = oldest_wal;
  scan.newest_family = static_cast<std::uint32_t>(newest_family);
  for (const auto& [number, file] : files) {
    if (const auto name = names.find(file.family); name != names.end()) {
      scan.tables[TableName(number)] = {name->second, file.smallest, file.largest, file.bytes};
    }
  }
  for (const auto& [id, name] : names) {
    if (!name.empty() && id != 0) scan.families.emplace(static_cast<std::uint32_t>(id), name);
  }
  return scan;
}

}  // namespace

std::uint64_t NextFileNumberIn(std::string_view record) {
  return ReadEdit(record).value_or(Edit()).next_file;
}

Result<std::vector<std::filesystem::path>> ManifestsOf(const std::filesystem::path& store) {
  GNEISS_ASSIGN_OR_RETURN(auto manifests, EmptyIfMissing(ListDirectory(store)));
  std::erase_if(manifests, [](const std::filesystem::path& file) {
    return !file.filename().string().starts_with("MANIFEST-");
  });
  std::ranges::sort(manifests, ByNumber());
  return manifests;
}

Result<std::vector<std::filesystem::path>> UnnamedTables(const std::filesystem::path& store,
                                                         const ManifestScan& manifest) {
  GNEISS_ASSIGN_OR_RETURN(auto tables, ListNumberedFiles(store, ".sst"));
  std::erase_if(tables,
                [&](const auto& file) { return manifest.tables.contains(file.filename()); });
  return tables;
}

Result<ManifestScan> ScanManifests(const std::filesystem::path& store) {
  while (true) {
    GNEISS_ASSIGN_OR_RETURN(const auto manifests, ManifestsOf(store));
    bool is_whole = true;
    ManifestScan scan = ScanInOrder(manifests, is_whole);
    if (is_whole) return scan;
    // A running broker may just have rolled one.
    GNEISS_ASSIGN_OR_RETURN(const auto afterwards, ManifestsOf(store));
    if (afterwards == manifests) return scan;
  }
}

ManifestScan ScanManifest(const std::filesystem::path& manifest) {
  bool is_whole = true;
  return ScanInOrder({manifest}, is_whole);
}

}  // namespace gneiss::engine
