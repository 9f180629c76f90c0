// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <span>
#include <string_view>
#include <vector>

namespace gneiss::server {

// Numbers as on the wire.
enum class AcknowledgeType : std::int8_t { kGap, kAccept, kRelease, kReject, kRenew };

// An acknowledgement batch of a request, not yet validated.
struct ShareAcknowledgement {
  std::int64_t first_offset = 0;
  std::int64_t last_offset = 0;
  std::vector<std::int8_t> types = {};  // one for all offsets, or one for each
};

struct AcknowledgedRange {
  std::int64_t first = 0;
  std::int64_t last = 0;
  AcknowledgeType type = AcknowledgeType::kGap;
};

// Why `batches` are an INVALID_REQUEST, as a literal; empty if they are well-formed.
std::string_view WhyMalformed(std::span<const ShareAcknowledgement> batches, bool renew_allowed);

// The parts of well-formed `batches` from offset `from` on, as ranges of one type each.
std::vector<AcknowledgedRange> AcknowledgedRanges(std::span<const ShareAcknowledgement> batches,
                                                  std::int64_t from);

}  // namespace gneiss::server
