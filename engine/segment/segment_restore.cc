// SPDX-License-Identifier: Apache-2.0
#include <fcntl.h>
#include <unistd.h>
#include <algorithm>
#include <cstring>
#include "engine/files/sst_format.h"
#include "engine/segment/segment.h"
#include "protocol/base/crc32c.h"
#include "protocol/records/record_batch.h"

namespace gneiss::engine {
namespace {

Status OverwriteAt(const std::filesystem::path& path, off_t at, std::string_view text) {
  const int file = ::open(path.c_str(), O_WRONLY | O_CLOEXEC);
  const bool is_written = file >= 0 &&
                          ::pwrite(file, text.data(), text.size(), at) == std::ssize(text) &&
                          ::fdatasync(file) == 0;
  const int error = errno;
  if (file >= 0) ::close(file);
  if (is_written) return {};
  return Fail(Errc::kStorage, "write " + path.string() + ": " + std::strerror(error));
}

}  // namespace

Status Segment::RestoreBlock(Offset offset,
                             const std::function<Result<SharedBytes>(Offset)>& fetch) const {
  GNEISS_ASSIGN_OR_RETURN(auto stored, Find(offset));
  if (stored->tail != nullptr) return Fail(Errc::kInvalidArgument, "the batch is in memory");
  Block block;
  {
    const MutexLock lock(mutex_);
    block = *std::prev(
        std::ranges::upper_bound(contents_.blocks, stored->index, {}, &Block::first_entry));
  }
  std::string text;
  sst::BlockEnd end;
  GNEISS_ASSIGN_OR_RETURN(stored, At(block.first_entry));
  while (stored && stored->at < block.at + block.bytes) {
    GNEISS_ASSIGN_OR_RETURN(const SharedBytes batch, fetch(stored->base_offset));
    GNEISS_ASSIGN_OR_RETURN(const auto header, records::BatchHeader::Parse(batch.view()));
    if (batch.size() != stored->bytes || header.last_offset() != stored->last_offset) {
      return Fail(Errc::kInvalidArgument, "the fetched batches do not fit into " + file().Name());
    }
    end.AddEntry(static_cast<std::uint32_t>(text.size()));
    text += sst::EntryHead(format::EncodeBatchKey(stored->last_offset), batch.size()).text();
    text += batch.text();
    GNEISS_ASSIGN_OR_RETURN(stored, At(stored->index + 1));
  }
  text += end.Finish(Crc32c(AsBytes(text)));
  return OverwriteAt(directory_->PathOf(file()), block.at, text);
}

}  // namespace gneiss::engine
