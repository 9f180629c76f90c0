// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "protocol/base/clock.h"
#include "protocol/base/fragment.h"
#include "protocol/base/result.h"
#include "protocol/base/shared_bytes.h"
#include "server/net/memory_budget.h"
#include "server/security/tls_stream.h"

namespace gneiss::server {

struct ServedApi;

// ResponseQueue keeps a connection's answers in the order of its requests, whichever is ready
// first, and writes them to the socket without copying.
//
// A slot is reserved when its request is taken up and completed when it is answered. Fragments are
// let go of one by one as the socket takes them: they may pin what they point into.
// Threads: its connection's loop only.
class ResponseQueue {
 public:
  using Slot = std::uint64_t;
  // Whose answer it is, for those who measure.
  struct Receipt {
    const ServedApi* api = nullptr;
    TimePoint received_at;
  };

  Slot Reserve();
  // `fragments` make one response frame; none for a request that gets no answer.
  void Complete(Slot slot, std::vector<Fragment> fragments, const Receipt& receipt);
  // The connection ends in place of this answer: closing() becomes true once all before it is sent.
  void CompleteWithClose(Slot slot);

  // Bytes are ready to be written.
  bool has_output() const { return !output_.empty(); }
  // Everything before a CompleteWithClose has been written.
  bool closing() const { return closing_ && output_.empty(); }
  std::size_t output_fragments() const { return output_.size(); }
  std::size_t output_bytes() const { return output_bytes_; }

  // Writes to the non-blocking socket `fd` what it takes now. kWouldBlock when it takes nothing,
  // kShuttingDown when it is broken, kStorage when a file is. Returns the bytes written.
  Result<std::size_t> WriteSome(int fd, std::size_t offer_max = SIZE_MAX);
  // The same by TLS. What is encrypted stays in the output until all of it is sent.
  Result<std::size_t> WriteSome(TlsStream& tls, std::size_t offer_max);
  // The next answer that the socket has wholly taken, each once. To be called after WriteSome until
  // there is none.
  std::optional<Receipt> TakeWritten();

  // Bytes that the socket has got, ever.
  std::uint64_t written_bytes() const { return written_bytes_; }
  // Those of them that the peer has acknowledged: the kernel holds megabytes for a slow one.
  std::uint64_t TakenBytes(int fd) const;

  // When the request of the response that is being written arrived.
  TimePoint oldest_received_at() const {
    return leaving_.empty() ? TimePoint::max() : leaving_.front().receipt.received_at;
  }
  // The fragments of which the next write may need pages that have left the page cache.
  std::vector<Fragment> EvictedOutput() const;

  // What waits to be written, in order.
  std::vector<Fragment> Output() const;
  // Puts `copy` in the place of what Output() was when written_bytes() was `begin`, as far as it is
  // not written yet. So it is not pinned any more.
  void ReplaceOutput(std::uint64_t begin, const SharedBytes& copy);
  // Whether fragments were added since.
  bool output_is_copied() const { return copied_until_ >= written_bytes_ + output_bytes_; }

 private:
  struct Pending {
    bool ready = false;
    bool close = false;
    std::vector<Fragment> fragments;
    Receipt receipt;
  };
  // An answer in the output, and where it ends, counted from the first byte ever written.
  struct Leaving {
    std::uint64_t end = 0;
    Receipt receipt;
  };

  Pending& At(Slot slot) { return slots_[static_cast<std::size_t>(slot - first_slot_)]; }
  void MoveReadyToOutput();
  void Consume(std::size_t bytes);
  void DropOutput(std::size_t bytes);

  std::deque<Pending> slots_;
  Slot first_slot_ = 0;  // of slots_.front()
  std::deque<Fragment> output_;
  std::size_t output_bytes_ = 0;
  std::uint64_t written_bytes_ = 0;  // ever
  std::deque<Leaving> leaving_;
  std::uint64_t copied_until_ = 0;   // counted as `end` is
  std::size_t encrypted_bytes_ = 0;  // of the output, on their way
  bool closing_ = false;
};

// Verifies the batches of a mapped fragment once more. This reads evicted pages from the disk.
bool IsStillIntact(const Fragment& fragment);

// One run of the same bytes, with what was reserved for it. Nothing unless they are still intact.
std::optional<SharedBytes> ChargedCopy(const std::vector<Fragment>& fragments, Reservation charge);

}  // namespace gneiss::server
