// SPDX-License-Identifier: Apache-2.0
#include "server/share/partition/acknowledgements.h"

#include <algorithm>
#include <cstddef>
#include <utility>

namespace gneiss::server {
namespace {

std::string_view WhyTypesMalformed(const ShareAcknowledgement& batch, bool renew_allowed) {
  constexpr std::int8_t kRenewType = std::to_underlying(AcknowledgeType::kRenew);
  // Unsigned, since the signed difference of arbitrary offsets can overflow.
  const std::uint64_t last_index = static_cast<std::uint64_t>(batch.last_offset) -
                                   static_cast<std::uint64_t>(batch.first_offset);
  if (batch.types.empty() || (batch.types.size() > 1 && batch.types.size() - 1 != last_index)) {
    return "An acknowledgement batch needs one type, or one for each offset.";
  }
  for (const std::int8_t type : batch.types) {
    if (type < 0 || type > kRenewType) return "Unknown acknowledgement type.";
    if (type == kRenewType && !renew_allowed) return "A renewal requires IsRenewAck.";
  }
  return {};
}

}  // namespace

std::string_view WhyMalformed(std::span<const ShareAcknowledgement> batches, bool renew_allowed) {
  std::int64_t previous_last = -1;
  for (const ShareAcknowledgement& batch : batches) {
    // Batches that share one offset pass here and get INVALID_RECORD_STATE, as in Kafka.
    if (batch.first_offset > batch.last_offset || batch.first_offset < previous_last) {
      return "Acknowledged offsets must ascend.";
    }
    if (const auto why = WhyTypesMalformed(batch, renew_allowed); !why.empty()) return why;
    previous_last = batch.last_offset;
  }
  return {};
}

std::vector<AcknowledgedRange> AcknowledgedRanges(std::span<const ShareAcknowledgement> batches,
                                                  std::int64_t from) {
  std::vector<AcknowledgedRange> ranges;
  for (const ShareAcknowledgement& batch : batches) {
    for (std::size_t i = 0; i < batch.types.size(); ++i) {
      const std::int64_t first = batch.first_offset + static_cast<std::int64_t>(i);
      const std::int64_t last = batch.types.size() == 1 ? batch.last_offset : first;
      if (last < from) continue;
      const auto type = static_cast<AcknowledgeType>(batch.types[i]);
      if (!ranges.empty() && ranges.back().type == type && ranges.back().last == first - 1) {
        ranges.back().last = last;
      } else {
        ranges.push_back({std::max(first, from), last, type});
      }
    }
  }
  return ranges;
}

}  // namespace gneiss::server
