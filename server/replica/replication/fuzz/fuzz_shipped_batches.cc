// SPDX-License-Identifier: Apache-2.0
// The records that a leader answers FetchWriteBatches with. Whatever the bytes: no crash, no memory
// that they do not justify, and what is taken lies behind the log's end and in order.

#include <cstddef>
#include <cstdint>
#include <span>
#include <string>
#include <vector>

#include "engine/api/shipped_batches.h"
#include "protocol/fuzz/allocations.h"
#include "protocol/records/record_batch.h"
#include "server/replica/replication/fetched_batches.h"

namespace gneiss::server {
namespace {

using engine::ShippedBatch;
using fuzz::Require;

constexpr LogTail kTail{.log_end = Offset(10), .last_epoch = LeaderEpoch(1)};
constexpr LeaderEpoch kLeaderEpoch{3};

std::string Joined(const std::vector<SharedBytes>& pieces) {
  std::string joined;
  for (const SharedBytes& piece : pieces) joined += piece.text();
  return joined;
}

void CheckRoundTrip(const std::vector<ShippedBatch>& shipped) {
  const SharedBytes bytes = SharedBytes::Own(Joined(engine::PackShippedBatches(shipped)));
  const auto again = engine::UnpackShippedBatches(bytes);
  Require(again.has_value() && again->size() == shipped.size(), "what was packed unpacks");
  for (std::size_t i = 0; i < shipped.size(); ++i) {
    const ShippedBatch &one = shipped[i], &other = (*again)[i];
    Require(one.slot == other.slot && one.last_offset == other.last_offset, "the same place");
    Require(one.bytes == other.bytes, "the same bytes");
  }
}

void TryToTake(const std::vector<ShippedBatch>& shipped) {
  for (const Gaps gaps : {Gaps::kNone, Gaps::kSome}) {
    const auto batches = CheckShippedBatches(shipped, gaps, kTail, kLeaderEpoch);
    if (!batches) continue;
    Require(batches->size() == shipped.size(), "all or none");
    Offset end = kTail.log_end;
    for (const SharedBytes& batch : *batches) {
      const auto view = records::RecordBatchView::Parse(batch.view());
      Require(view.has_value() && view->VerifyCrc().has_value(), "whole");
      const records::BatchHeader& header = view->header();
      Require(header.base_offset >= end, "behind the one before");
      Require(gaps == Gaps::kSome || header.base_offset == end, "without gaps");
      Require(header.leader_epoch <= kLeaderEpoch, "not of a later leader");
      end = header.next_offset();
    }
  }
}

// A fuzzer does not guess CRCs.
std::vector<ShippedBatch> Sealed(std::vector<ShippedBatch> shipped) {
  for (ShippedBatch& one : shipped) {
    const auto view = records::RecordBatchView::Parse(one.bytes.view());
    if (!view) continue;
    records::StampedHeader header(one.bytes.view());
    header.Seal(view->records());
    std::string sealed(one.bytes.text());
    sealed.replace(0, records::kHeaderBytes, AsText(header.bytes()));
    one.bytes = SharedBytes::Own(std::move(sealed));
  }
  return shipped;
}

void Read(const SharedBytes& bytes) {
  Result<std::vector<ShippedBatch>> shipped;
  {
    const fuzz::AllocationLimit limit(std::size_t{4096} + 8 * bytes.size());
    shipped = engine::UnpackShippedBatches(bytes);
  }
  if (!shipped) return;
  CheckRoundTrip(*shipped);
  TryToTake(*shipped);
  TryToTake(Sealed(std::move(*shipped)));
}

}  // namespace
}  // namespace gneiss::server

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  gneiss::server::Read(gneiss::SharedBytes::CopyOf(std::as_bytes(std::span(data, size))));
  return 0;
}
