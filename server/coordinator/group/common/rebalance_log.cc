// SPDX-License-Identifier: Apache-2.0
#include "server/coordinator/group/common/rebalance_log.h"

#include "protocol/base/utf8.h"

namespace gneiss::server {

std::string QuotedReason(const std::string& reason) {
  constexpr std::size_t kReasonBytesMax = 500;
  return '"' + PrintableText(Utf8Prefix(reason, kReasonBytesMax)) + '"';
}

}  // namespace gneiss::server
