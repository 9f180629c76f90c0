// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string>

namespace gneiss::server {

// A rebalance reason for a log line, truncated and escaped: the client chooses the member id in it.
std::string QuotedReason(const std::string& reason);

}  // namespace gneiss::server
