// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string_view>

namespace gneiss::engine {

// A record header with a null value. Each replica of __transaction_state fsyncs an uncompressed
// batch that ends with it. It is in the batch because followers get nothing else. ON DISK.
inline constexpr std::string_view kSyncHeader = "gneiss.sync";
inline constexpr std::string_view kTopicWithSyncHeader = "__transaction_state";

inline bool HasSyncHeader(std::string_view topic, std::string_view batch_records) {
  constexpr char kNullLength = 1;  // -1 as a zigzag varint
  return topic == kTopicWithSyncHeader && batch_records.ends_with(kNullLength) &&
         batch_records.substr(0, batch_records.size() - 1).ends_with(kSyncHeader);
}

}  // namespace gneiss::engine
