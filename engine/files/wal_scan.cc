// SPDX-License-Identifier: Apache-2.0
#include "engine/files/wal_scan.h"

#include <algorithm>
#include <cstring>
#include <optional>
#include <utility>

#include "engine/files/file_mapping.h"
#include "engine/files/log_frame.h"
#include "protocol/base/shared_bytes.h"

namespace gneiss::engine {
namespace {

// x86 and ARM are little-endian, as the format is.
template <class T>
T LoadLittleEndian(const char* at) {
  T value;
  std::memcpy(&value, at, sizeof value);
  return value;
}

class Scan {
 public:
  Scan(std::string_view file, const std::function<Status(std::string_view)>& record)
      : file_(file), record_(record) {}

  const std::optional<DamagedBytes>& seeming_end() const { return seeming_end_; }
  std::size_t intact_end() const { return intact_end_; }

  Result<std::vector<DamagedBytes>> Run() {
    while (at_ < file_.size()) {
      const std::size_t next_block = (at_ / wal::kBlockBytes + 1) * wal::kBlockBytes;
      const std::size_t end = std::min(file_.size(), next_block);
      if (end - at_ < wal::kHeaderBytes) {
        at_ = end;  // what is left of a block
      } else if (const std::optional<Fragment> fragment = FragmentAt(at_, end)) {
        at_ += wal::kHeaderBytes + fragment->data.size();
        intact_end_ = at_;
        if (seeming_end_) damage_.push_back(*std::exchange(seeming_end_, std::nullopt));
        if (!damage_.empty()) damage_.back().at_end = false;
        GNEISS_RETURN_IF_ERROR(Join(*fragment));
      } else {
        Skip(end, next_block);
      }
    }
    return damage_;
  }

 private:
  struct Fragment {
    std::uint8_t type = 0;
    std::string_view data;
  };
  std::size_t LengthAt(std::size_t at) const {
    return LoadLittleEndian<std::uint16_t>(file_.data() + at + 4);
  }
  // Nothing where no whole one begins. `end`: that of the block.
  std::optional<Fragment> FragmentAt(std::size_t at, std::size_t end) const {
    const std::size_t room = end - at;
    if (room < wal::kHeaderBytes || LengthAt(at) > room - wal::kHeaderBytes) return std::nullopt;
    const std::string_view text = file_.substr(at, wal::kHeaderBytes + LengthAt(at));
    const std::string_view covered = text.substr(wal::kHeaderBytes - 1);  // with the type
    const auto type = static_cast<std::uint8_t>(covered.front());
    if (type == wal::kZero || type > wal::kLast) return std::nullopt;
    const auto crc = LoadLittleEndian<std::uint32_t>(text.data());
    if (wal::FragmentCrc(covered) != crc) return std::nullopt;
    return Fragment{.type = type, .data = covered.substr(1)};
  }

  Status Join(const Fragment& fragment) {
    const bool begins = fragment.type == wal::kFull || fragment.type == wal::kFirst;
    if (begins) {
      joined_.clear();
    } else if (!joining_) {
      return {};  // the rest of a record whose beginning was damaged
    }
    joined_ += fragment.data;
    joining_ = fragment.type == wal::kFirst || fragment.type == wal::kMiddle;
    return joining_ ? Status() : record_(joined_);
  }

  // Allocated and never written, or written in part.
  bool MayBeEnd(std::size_t end, std::size_t next_block) const {
    const std::string_view rest = file_.substr(at_, end - at_);
    if (std::ranges::all_of(rest, [](char byte) { return byte == 0; })) return true;
    const std::size_t fragment_end = at_ + wal::kHeaderBytes + LengthAt(at_);
    return end == file_.size() && fragment_end > end && fragment_end <= next_block;
  }

  // The length may be what is wrong, so the next fragment is looked for at each byte. What looks
  // like the end of the log is damage, too, if more comes behind it.
  void Skip(std::size_t end, std::size_t next_block) {
    std::size_t next = at_ + 1;
    while (next < end && !FragmentAt(next, end)) ++next;
    const DamagedBytes skipped{.offset = at_, .bytes = next - at_};
    if (!MayBeEnd(end, next_block)) {
      damage_.push_back(skipped);
    } else if (!seeming_end_) {
      seeming_end_ = skipped;
    }
    joining_ = false;
    at_ = next;
  }

  const std::string_view file_;
  const std::function<Status(std::string_view)>& record_;
  std::size_t at_ = 0;
  std::size_t intact_end_ = 0;
  bool joining_ = false;
  std::string joined_;
  std::vector<DamagedBytes> damage_;
  std::optional<DamagedBytes> seeming_end_;
};

}  // namespace

std::string DamageText(const DamagedBytes& damage) {
  return std::to_string(damage.bytes) + " bytes at " + std::to_string(damage.offset) +
         " are not readable";
}

bool MayBeUnwritten(const std::filesystem::path& file, const DamagedBytes& damage) {
  constexpr std::uint64_t kPage = 4096, kZerosMin = 16;
  const auto mapping = FileMapping::OpenWhole(file);
  if (!mapping) return false;
  const std::uint64_t end =
      std::min<std::uint64_t>(damage.offset + damage.bytes, (*mapping)->size());
  for (std::uint64_t page = (damage.offset / kPage + 1) * kPage; page <= end; page += kPage) {
    const std::uint64_t bytes = std::min(kZerosMin, page - damage.offset);
    const std::string_view last = AsText((*mapping)->Slice(page - bytes, bytes));
    if (last.find_first_not_of('\0') == std::string_view::npos) return !(*mapping)->lost();
  }
  return false;
}

Result<std::vector<DamagedBytes>> ScanWal(const std::filesystem::path& file,
                                          const std::function<Status(std::string_view)>& record,
                                          std::uint64_t* intact_end) {
  // What the disk cannot read is zeros here.
  GNEISS_ASSIGN_OR_RETURN(const auto mapping, FileMapping::OpenWhole(file));
  const std::string_view bytes = AsText(mapping->Slice(0, mapping->size()));
  Scan scan(bytes, record);
  Result<std::vector<DamagedBytes>> damage = scan.Run();
  if (intact_end != nullptr) *intact_end = scan.intact_end();
  if (damage && mapping->lost() && scan.seeming_end()) damage->push_back(*scan.seeming_end());
  return damage;
}

}  // namespace gneiss::engine
