// SPDX-License-Identifier: Apache-2.0
#include "engine/files/unreadable_table.h"

#include <algorithm>
#include <array>
#include <fstream>
#include <iterator>
#include <string_view>
#include <utility>

#include "engine/files/sst_format.h"
#include "engine/rocks/rocksdb_releases.h"

namespace gneiss::engine {
namespace {

// Where its block lies: behind all that there is.
constexpr std::uint64_t kNowhere = std::uint64_t{1} << 40;
constexpr char kWrittenByStandIn[] = "gneiss-stand-in";
constexpr char kCannotOpen[] = "an SST cannot be opened";

// Index, properties and footer; the index begins at 0. Nobody knows the first key. One that is
// lower than that of the file before would end the process: RocksDB has an assertion against it.
std::string MakeStandIn() {
  sst::DataBlock all_keys{.handle = {.at = kNowhere, .bytes = 1}};
  all_keys.last_key.fill('\xff');
  return sst::TableEnd({&all_keys, 1}, 0,
                       {.database_id = kWrittenByStandIn, .entries = 1, .value_bytes = 1});
}

class StandIn : public rocksdb::FSRandomAccessFile {
 public:
  explicit StandIn(std::string name) : name_(std::move(name)) {}

  rocksdb::IOStatus Read(std::uint64_t offset, std::size_t size, const rocksdb::IOOptions&,
                         rocksdb::Slice* result, char* scratch,
                         rocksdb::IODebugContext*) const override {
    static const std::string& text = *new std::string(MakeStandIn());
    std::string_view part;
    // RocksDB looks for the footer where the real one is. No block has this size.
    if (size == sst::kFooterBytes) {
      part = std::string_view(text).substr(text.size() - size);
    } else if (offset + size <= text.size()) {
      part = std::string_view(text).substr(offset, size);
    } else {
      return rocksdb::IOStatus::Corruption(name_ + " is damaged at its end, or missing");
    }
    std::ranges::copy(part, scratch);
    *result = rocksdb::Slice(scratch, size);
    return rocksdb::IOStatus::OK();
  }

 private:
  const std::string name_;
};

bool HasValidPropertiesEnd(const std::string& name, const sst::Footer& footer) {
  const std::optional<std::uint64_t> at = sst::PropertiesEndAt(footer);
  if (!at) return true;
  std::array<char, sst::kPropertiesEnd.size()> text{};
  std::ifstream file(name, std::ios::binary);
  file.seekg(static_cast<std::streamoff>(*at)).read(text.data(), std::ssize(text));
  // RocksDB reports a failed read with its cause.
  return !file || std::ranges::equal(text, sst::kPropertiesEnd);
}

struct FooterText {
  std::array<char, sst::kFooterBytes> bytes{};
  std::uint64_t begin = 0;
  std::string_view text() const { return {bytes.data(), bytes.size()}; }
};

std::optional<FooterText> ReadFooterText(const std::string& name) {
  FooterText footer;
  std::ifstream file(name, std::ios::binary);
  file.seekg(-std::ssize(footer.bytes), std::ios::end);
  footer.begin = static_cast<std::uint64_t>(file.tellg());
  file.read(footer.bytes.data(), std::ssize(footer.bytes));
  return file ? std::optional(footer) : std::nullopt;
}

}  // namespace

std::optional<sst::Footer> FooterOf(const std::string& name) {
  const std::optional<FooterText> footer = ReadFooterText(name);
  return footer ? sst::ReadFooter(footer->text(), footer->begin) : std::nullopt;
}

std::optional<std::uint32_t> ExtendedFooterVersionOf(const std::string& name) {
  const std::optional<FooterText> footer = ReadFooterText(name);
  return footer ? sst::ExtendedFooterVersion(footer->text()) : std::nullopt;
}

std::optional<std::uint32_t> UnsupportedFormatVersionOf(const std::string& name) {
  const std::optional<std::uint32_t> version = ExtendedFooterVersionOf(name);
  return version > kTableFormatMax ? version : std::nullopt;
}

rocksdb::Status OpenTable(const std::string& name, rocksdb::SstFileReader& reader,
                          Checksums checksums) {
  const std::optional<sst::Footer> footer = FooterOf(name);
  const bool sound = footer && (footer->has_checksums || checksums == Checksums::kDoWithout);
  if (!sound) return rocksdb::Status::Corruption("damaged footer in " + name);
  if (!HasValidPropertiesEnd(name, *footer)) {
    return rocksdb::Status::Corruption("damaged properties in " + name);
  }
  return reader.Open(name);
}

bool IsReadableTable(const std::string& name) {
  rocksdb::SstFileReader reader{rocksdb::Options()};
  return OpenTable(name, reader).ok();
}

rocksdb::IOStatus CannotOpenTable(const rocksdb::IOStatus& failure) {
  return rocksdb::IOStatus::IOError(kCannotOpen, failure.ToString());
}

bool TellsOfTable(const rocksdb::Status& failure) {
  return failure.IsIOError() && failure.ToString().contains(kCannotOpen);
}

std::unique_ptr<rocksdb::FSRandomAccessFile> StandInFor(const std::string& name) {
  return std::make_unique<StandIn>(name);
}

bool IsStandIn(const rocksdb::TableProperties& table) { return table.db_id == kWrittenByStandIn; }

}  // namespace gneiss::engine
