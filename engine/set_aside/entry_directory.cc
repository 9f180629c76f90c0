// SPDX-License-Identifier: Apache-2.0
#include "engine/set_aside/entry_directory.h"

#include <fcntl.h>
#include <glog/logging.h>
#include <unistd.h>

#include <algorithm>
#include <fstream>
#include <iomanip>
#include <sstream>
#include <tuple>

#include "engine/base/rocks_status.h"
#include "engine/base/sync_directory.h"
#include "engine/files/list_directory.h"
#include "engine/files/small_files.h"

namespace gneiss::engine {
namespace {

namespace fs = std::filesystem;

constexpr char kSetAsideDirectory[] = "set-aside";
constexpr char kEntryFile[] = "ENTRY";
constexpr char kPartialEntry[] = ".partial";
constexpr std::size_t kTopicInIdMax = 100;

// The same for the same offsets, files and reason.
std::string EntryId(const SetAsideEntry& entry, const std::vector<SetAsideFile>& files) {
  std::ostringstream contents;
  contents << entry.topic_id << ' ' << entry.begin << ' ' << entry.end << ' ' << entry.reason;
  for (const SetAsideFile& file : files) {
    std::error_code error;  // linking it fails as well
    contents << ' ' << file.path.filename() << ' ' << fs::file_size(file.path, error) << ' '
             << fs::last_write_time(file.path, error).time_since_epoch().count();
  }
  std::ostringstream id;
  id << entry.tp.topic.substr(0, kTopicInIdMax) << '-' << entry.tp.partition << '@' << std::hex
     << std::setw(16) << std::setfill('0') << std::hash<std::string>()(contents.str());
  return id.str();
}

std::string EntryText(const SetAsideEntry& entry) {
  std::ostringstream text;
  text << "topic " << entry.tp.topic << "\npartition " << entry.tp.partition << "\ntopic_id "
       << entry.topic_id << "\nbegin " << entry.begin << "\nend " << entry.end << "\nreason "
       << entry.reason << "\ntime " << entry.time << '\n';
  return text.str();
}

// A damaged description does not hide the files.
SetAsideEntry ReadEntryDirectory(const fs::path& directory) {
  SetAsideEntry entry{.id = directory.filename(), .path = directory, .reason = "unreadable"};
  for (const fs::path& file : FilesOfEntry(directory).value_or(std::vector<fs::path>())) {
    std::error_code error;
    if (const auto size = fs::file_size(file, error); !error) entry.bytes += size;
  }
  std::ifstream in(directory / kEntryFile);
  const auto read = [&in](std::string_view name, auto& value) {
    std::string key;
    return in >> key >> value && key == name;
  };
  std::string topic, topic_id, reason;
  std::int32_t partition = 0;
  std::int64_t begin = 0, end = 0, time = 0;
  if (read("topic", topic) && read("partition", partition) && read("topic_id", topic_id) &&
      read("begin", begin) && read("end", end) && read("reason", reason) && read("time", time) &&
      partition >= 0 && begin >= 0 && begin <= end) {
    entry.tp = {topic, PartitionId(partition)};
    entry.topic_id = Uuid::Parse(topic_id).value_or(Uuid());
    entry.begin = Offset(begin);
    entry.end = Offset(end);
    entry.reason = reason;
    entry.time = time;
  }
  return entry;
}

Status AddEntryFile(const SetAsideFile& file, const fs::path& to) {
  std::error_code error;
  if (!file.may_change) fs::create_hard_link(file.path, to, error);
  if (file.may_change || error) fs::copy_file(file.path, to, error);
  if (!error) {
    const int descriptor = ::open(to.c_str(), O_RDONLY | O_CLOEXEC);
    if (descriptor < 0 || ::fsync(descriptor) != 0) error.assign(errno, std::generic_category());
    if (descriptor >= 0) ::close(descriptor);
  }
  if (error) return FromSystem(error, "set aside " + file.path.string());
  return {};
}

Status WriteEntryDirectory(const fs::path& partial, const SetAsideEntry& entry,
                           const std::vector<SetAsideFile>& files) {
  std::error_code error;
  fs::create_directories(partial, error);
  if (error) return FromSystem(error, "create " + partial.string());
  for (std::size_t i = 0; i < files.size(); ++i) {
    std::ostringstream name;
    name << std::setw(8) << std::setfill('0') << i << files[i].path.extension().string();
    GNEISS_RETURN_IF_ERROR(AddEntryFile(files[i], partial / name.str()));
  }
  GNEISS_RETURN_IF_ERROR(ReplaceSmallFile(partial / kEntryFile, EntryText(entry)));
  fs::rename(partial, entry.path, error);
  if (error) return FromSystem(error, "create " + entry.path.string());
  return {};
}

}  // namespace

const char* ToText(SetAsideReason reason) {
  switch (reason) {
    case SetAsideReason::kTruncated:
      return "truncated";
    case SetAsideReason::kAfterGap:
      return "after-gap";
    case SetAsideReason::kOutdated:
      return "outdated";
    case SetAsideReason::kUnassigned:
      return "unassigned";
    case SetAsideReason::kStray:
      return "stray";
    case SetAsideReason::kDamaged:
      return "damaged";
  }
  return "unknown";
}

Result<SetAsideEntry> CreateSetAsideEntry(const fs::path& data_dir, SetAsideEntry entry,
                                          const std::vector<SetAsideFile>& files) {
  const fs::path root = data_dir / kSetAsideDirectory;
  entry.id = EntryId(entry, files);
  entry.path = root / entry.id;
  if (std::error_code error; !fs::exists(entry.path / kEntryFile, error)) {
    const fs::path partial = root / (Uuid::Random().ToString() + kPartialEntry);
    const Status written = WriteEntryDirectory(partial, entry, files);
    fs::remove_all(partial, error);
    GNEISS_RETURN_IF_ERROR(written);
    LOG(WARNING) << "records were set aside; see gneiss set-aside list partition=" << entry.tp
                 << " begin=" << entry.begin << " end=" << entry.end << " reason=" << entry.reason
                 << " id=" << entry.id;
  }
  GNEISS_RETURN_IF_ERROR(SyncDirectory(root));
  GNEISS_RETURN_IF_ERROR(SyncDirectory(data_dir));
  return ReadEntryDirectory(entry.path);
}

Result<std::vector<fs::path>> FilesOfEntry(const fs::path& directory) {
  GNEISS_ASSIGN_OR_RETURN(std::vector<fs::path> files, ListDirectory(directory));
  std::erase_if(files, [](const fs::path& file) {
    return file.extension() != ".sst" && file.extension() != ".open";
  });
  return files;
}

void RemovePartialEntries(const fs::path& data_dir) {
  for (const fs::path& child :
       ListDirectory(data_dir / kSetAsideDirectory).value_or(std::vector<fs::path>())) {
    std::error_code error;  // the next start tries again
    if (child.extension() == kPartialEntry) fs::remove_all(child, error);
  }
}

Result<std::vector<SetAsideEntry>> ListSetAside(const fs::path& data_dir) {
  std::vector<SetAsideEntry> entries;
  const fs::path root = data_dir / kSetAsideDirectory;
  std::error_code error;
  if (!fs::exists(root, error) && !error && fs::exists(data_dir, error)) return entries;
  GNEISS_ASSIGN_OR_RETURN(const std::vector<fs::path> children, ListDirectory(root));
  for (const fs::path& child : children) {
    if (child.extension() != kPartialEntry) entries.push_back(ReadEntryDirectory(child));
  }
  std::ranges::sort(entries, {}, [](const SetAsideEntry& entry) {
    return std::tie(entry.tp, entry.begin, entry.time);
  });
  return entries;
}

// The description goes first, so that what an interruption leaves does not look complete.
Status PurgeSetAside(const SetAsideEntry& entry) {
  std::error_code error;
  fs::remove(entry.path / kEntryFile, error);
  fs::remove_all(entry.path, error);
  if (error) return FromSystem(error, "remove " + entry.path.string());
  return SyncDirectory(entry.path.parent_path());
}

}  // namespace gneiss::engine
