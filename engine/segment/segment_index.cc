// SPDX-License-Identifier: Apache-2.0
// The methods of Segment for its index file (docs/on-disk-format.md#segment-indexes).
#include <fcntl.h>
#include <unistd.h>

#include <algorithm>
#include <utility>

#include <glog/logging.h>

#include "engine/files/sst_format.h"
#include "engine/files/timed_write.h"
#include "engine/segment/segment.h"
#include "protocol/base/big_endian.h"
#include "protocol/base/crc32c.h"
#include "protocol/base/pages.h"
#include "protocol/records/varint.h"

namespace gneiss::engine {
namespace {

constexpr std::int64_t kSegmentIndexVersion = 1;

void AppendIndexText(std::string& out, std::string_view text) {
  records::AppendVarint(out, std::ssize(text));
  out.append(text);
}

class IndexReader {
 public:
  explicit IndexReader(std::span<const std::byte> bytes)
      : at_(bytes.data()), end_(bytes.data() + bytes.size()) {}
  bool ok() const { return at_ != nullptr; }

  std::uint32_t Number() {
    std::int64_t value = 0;
    if (ok()) at_ = records::ReadVarlong(at_, end_, value);
    return static_cast<std::uint32_t>(value);
  }
  std::string_view Text() {
    const std::uint32_t size = Number();
    if (ok() && end_ - at_ < size) at_ = nullptr;
    return ok() ? AsText(std::span(std::exchange(at_, at_ + size), size)) : std::string_view();
  }

 private:
  const std::byte* at_;
  const std::byte* const end_;
};

// In place and without an fsync: if it is torn or lost, a start reads the segment.
void StoreSegmentIndex(const std::filesystem::path& path, std::string_view body) {
  std::string text;
  records::AppendVarint(text, Crc32c(AsBytes(body)));
  AppendIndexText(text, body);
  std::error_code ignored;
  std::filesystem::create_directory(path.parent_path(), ignored);
  const int file = ::open(path.c_str(), O_WRONLY | O_CREAT | O_CLOEXEC, 0644);
  const bool is_written = file >= 0 && ::write(file, text.data(), text.size()) == std::ssize(text);
  LOG_IF_EVERY_N(WARNING, !is_written, 1000)
      << "cannot write a segment index, so the next start may be slow path=" << path.string();
  if (file < 0) return;
  ::sync_file_range(file, 0, 0, SYNC_FILE_RANGE_WRITE);
  ::close(file);
}

}  // namespace

std::uint32_t Segment::ChecksumAtEndOf(std::span<const std::byte> blocks) {
  return LoadBigEndian<std::uint32_t>(blocks.last(sizeof(std::uint32_t)).data());
}

std::string Segment::EncodeIndex() const {
  std::string out;
  records::AppendVarint(out, kSegmentIndexVersion);
  records::AppendVarint(out, contents_.last_checksum);
  AppendIndexText(out, format::EncodeTimeMarks(contents_.properties.marks()));
  records::AppendVarint(out, std::ssize(contents_.blocks));
  Offset next = begin_;
  for (auto block = contents_.blocks.begin(); block != contents_.blocks.end(); ++block) {
    const std::size_t end =
        block + 1 == contents_.blocks.end() ? contents_.entries.size() : block[1].first_entry;
    const auto entries = std::span(contents_.entries).first(end).subspan(block->first_entry);
    records::AppendVarint(out, std::ssize(entries));
    for (const Entry& entry : entries) {
      records::AppendVarint(out, entry.last_offset - std::exchange(next, entry.last_offset + 1));
      records::AppendVarint(out, entry.bytes);
    }
  }
  records::AppendVarint(out, std::ssize(facts_));
  for (const auto& [key, value] : facts_) {
    AppendIndexText(out, key);
    AppendIndexText(out, value.value_or(""));
  }
  return out;
}

Segment::Index Segment::ReadIndex(const std::filesystem::path& path, const FileMapping& file,
                                  Offset begin) {
  const auto stored = FileMapping::OpenWhole(SegmentIndexPath(path));
  if (!stored) return {};
  IndexReader frame((*stored)->Slice(0, (*stored)->size()));
  const std::uint32_t crc = frame.Number();
  const std::span<const std::byte> body = AsBytes(frame.Text());
  IndexReader in(body);
  if (Crc32c(body) != crc || in.Number() != kSegmentIndexVersion) return {};
  Index index;
  Contents& contents = index.contents;
  contents.last_checksum = in.Number();
  const auto marks = format::DecodeTimeMarks(in.Text());
  if (!marks) return {};
  auto mark = marks->begin();
  for (std::uint32_t blocks = in.Number(); blocks > 0 && in.ok(); --blocks) {
    Block& block =
        contents.blocks.emplace_back(static_cast<std::uint32_t>(contents.end), 0,
                                     static_cast<std::uint32_t>(contents.entries.size()));
    const std::uint32_t count = in.Number();
    for (std::uint32_t i = 0; i < count && in.ok(); ++i) {
      const Offset last = begin + in.Number();
      const std::uint32_t bytes = in.Number();
      while (mark != marks->end() && mark->last_offset < last) ++mark;
      if (mark == marks->end()) return {};
      contents.end += sst::EntryHead({}, bytes).text().size();
      contents.entries.push_back({last, static_cast<std::uint32_t>(contents.end), bytes});
      contents.properties.Add({std::exchange(begin, last + 1), last, mark->max_timestamp, bytes});
      contents.end += bytes;
    }
    contents.end += sizeof(std::uint32_t) * (count + 1);  // the restart points
    block.bytes = static_cast<std::uint32_t>(contents.end - block.at);
    contents.end += sst::kTrailerBytes;
  }
  for (std::uint32_t facts = in.Number(); facts > 0 && in.ok(); --facts) {
    std::optional<std::string>& value = index.facts[std::string(in.Text())];
    if (const std::string_view text = in.Text(); !text.empty()) value = text;
  }
  if (!in.ok() || contents.entries.empty() || contents.end > file.size()) return {};
  const auto trailer = file.Slice(contents.end - sst::kTrailerBytes, sst::kTrailerBytes);
  ReadExactly(trailer);
  if (ChecksumAtEndOf(trailer) != contents.last_checksum) return {};
  return index;
}

std::uint64_t Segment::IndexedBytes(const std::filesystem::path& path, const FileMapping& file,
                                    Offset begin) {
  return ReadIndex(path, file, begin).contents.end;
}

// A sealed segment's facts may be in the state family already, and not here.
Status Segment::WriteIndex() {
  std::string body;
  std::uint64_t end = 0;
  {
    const MutexLock lock(mutex_);
    if (indexed_ == contents_.end) return {};
    body = EncodeIndex();
    end = contents_.end;
  }
  GNEISS_RETURN_IF_ERROR(Sync());
  const MutexLock one_at_a_time(sync_mutex_);
  {
    const MutexLock lock(mutex_);
    if (end <= indexed_) return {};
    SetIndexed(end);
    if (file_.sealed || is_index_discarded_) return {};
  }
  const std::filesystem::path path = SegmentIndexPath(directory_->PathOf(file()));
  RunTimedWrite(directory_->file_system(), path, [&] { StoreSegmentIndex(path, body); });
  return {};
}

void Segment::DiscardIndex() const {
  is_index_discarded_ = true;
  directory_->RemoveIndex(file());
}

void Segment::SetIndexed(std::uint64_t bytes) {
  directory_->AddUnindexed(-static_cast<std::int64_t>(bytes - std::exchange(indexed_, bytes)));
}

std::uint64_t Segment::unindexed_bytes() const {
  const MutexLock lock(mutex_);
  return contents_.end - indexed_;
}

void Segment::Retire() {
  const MutexLock one_at_a_time(sync_mutex_);
  const MutexLock writing(write_mutex_);
  const MutexLock lock(mutex_);
  is_retired_ = true;
  SetIndexed(contents_.end);
}

Offset Segment::ContinueFacts(Offset known_end) {
  const MutexLock lock(mutex_);
  if (begin_ <= known_end && known_end < recovered_facts_end_) return recovered_facts_end_;
  facts_.clear();
  return known_end;
}

}  // namespace gneiss::engine
