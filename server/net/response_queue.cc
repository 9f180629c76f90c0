// SPDX-License-Identifier: Apache-2.0
#include "server/net/response_queue.h"

#include <algorithm>
#include <span>
#include <utility>

#include <linux/sockios.h>
#include <sys/ioctl.h>

#include "protocol/base/disk_wait.h"
#include "protocol/base/pages.h"
#include "protocol/records/record_batch.h"
#include "server/base/limits.h"
#include "server/net/fragment_writer.h"

namespace gneiss::server {

ResponseQueue::Slot ResponseQueue::Reserve() {
  slots_.emplace_back();
  return first_slot_ + slots_.size() - 1;
}

void ResponseQueue::Complete(Slot slot, std::vector<Fragment> fragments, const Receipt& receipt) {
  Pending& pending = At(slot);
  pending.ready = true;
  pending.receipt = receipt;
  pending.fragments = std::move(fragments);
  MoveReadyToOutput();
}

void ResponseQueue::CompleteWithClose(Slot slot) {
  At(slot).close = true;
  Complete(slot, {}, {});
}

void ResponseQueue::MoveReadyToOutput() {
  while (!slots_.empty() && slots_.front().ready && !closing_) {
    Pending& pending = slots_.front();
    closing_ = pending.close;
    for (Fragment& fragment : pending.fragments) {
      if (fragment.empty()) continue;
      output_bytes_ += fragment.size();
      output_.push_back(std::move(fragment));
    }
    if (!pending.fragments.empty() && pending.receipt.api != nullptr) {
      leaving_.push_back({written_bytes_ + output_bytes_, pending.receipt});
    }
    slots_.pop_front();
    ++first_slot_;
  }
}

Result<std::size_t> ResponseQueue::WriteSome(int fd, std::size_t offer_max) {
  Result<std::size_t> written = WriteFragments(fd, output_, output_bytes_, offer_max);
  if (written) Consume(*written);
  return written;
}

Result<std::size_t> ResponseQueue::WriteSome(TlsStream& tls, std::size_t offer_max) {
  if (encrypted_bytes_ == 0) {
    GNEISS_RETURN_IF_ERROR(tls.Flush());  // what TLS had to say itself
    GNEISS_ASSIGN_OR_RETURN(encrypted_bytes_, EncryptFragments(tls, output_, offer_max));
  }
  GNEISS_RETURN_IF_ERROR(tls.Flush());
  const std::size_t written = std::exchange(encrypted_bytes_, 0);
  Consume(written);
  return written;
}

std::optional<ResponseQueue::Receipt> ResponseQueue::TakeWritten() {
  if (leaving_.empty() || leaving_.front().end > written_bytes_) return std::nullopt;
  const Receipt receipt = leaving_.front().receipt;
  leaving_.pop_front();
  return receipt;
}

void ResponseQueue::Consume(std::size_t bytes) {
  output_bytes_ -= bytes;
  written_bytes_ += bytes;
  DropOutput(bytes);
}

void ResponseQueue::DropOutput(std::size_t bytes) {
  for (; bytes > 0 && bytes >= output_.front().size(); output_.pop_front()) {
    bytes -= output_.front().size();
  }
  if (bytes > 0) output_.front().RemovePrefix(bytes);
}

std::uint64_t ResponseQueue::TakenBytes(int fd) const {
  int held = 0;  // by the kernel
  if (::ioctl(fd, SIOCOUTQ, &held) != 0) held = 0;
  return written_bytes_ - std::min(written_bytes_, static_cast<std::uint64_t>(held));
}

std::vector<Fragment> ResponseQueue::EvictedOutput() const {
  std::vector<Fragment> evicted;
  std::size_t left = limits::kBytesPerLoopTurn;
  for (auto fragment = output_.begin(); fragment != output_.end() && left > 0; ++fragment) {
    const std::byte* end = nullptr;
    fragment->ForEachSlice([&](Fragment::Slice slice) {
      const std::size_t bytes = std::min(left, slice.size());
      end = slice.data() + bytes;
      left -= bytes;
      return left > 0;
    });
    if (!fragment->is_mapped()) continue;
    const Fragment::Slice range(fragment->head().data(), end);
    if (!IsResident(range)) evicted.push_back(*fragment);
  }
  return evicted;
}

std::vector<Fragment> ResponseQueue::Output() const { return {output_.begin(), output_.end()}; }

void ResponseQueue::ReplaceOutput(std::uint64_t begin, const SharedBytes& copy) {
  const auto written = static_cast<std::size_t>(written_bytes_ - begin);
  if (written >= copy.size()) return;
  const SharedBytes rest = copy.Slice(written, copy.size() - written);
  DropOutput(rest.size());
  output_.emplace_front(rest);
  copied_until_ = written_bytes_ + rest.size();
}

bool IsStillIntact(const Fragment& fragment) {
  const DiskWait wait;
  ReadProgress progress;
  std::size_t read = 0;
  const auto has_valid_crc = [&](Fragment::Slice bytes) {
    progress.Update(read += bytes.size());
    const auto batch = records::RecordBatchView::Parse(bytes);
    return batch && batch->VerifyCrc();
  };
  if (fragment.is_mapped() && !std::ranges::all_of(fragment.batches(), has_valid_crc)) return false;
  return !fragment.has_lost_pages();
}

std::optional<SharedBytes> ChargedCopy(const std::vector<Fragment>& fragments, Reservation charge) {
  struct Charged {
    Reservation charge;
    std::string bytes;
  };
  std::string bytes;
  bytes.reserve(charge.bytes());
  for (const Fragment& fragment : fragments) fragment.AppendTo(bytes);
  if (!std::ranges::all_of(fragments, IsStillIntact)) return std::nullopt;
  auto copy = std::make_shared<const Charged>(std::move(charge), std::move(bytes));
  const std::span<const std::byte> view = AsBytes(copy->bytes);
  return SharedBytes(std::move(copy), view);
}

}  // namespace gneiss::server
