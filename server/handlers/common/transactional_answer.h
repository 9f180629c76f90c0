// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>

#include "server/base/error_mapping.h"

namespace gneiss::server {

// Clients of older versions know only one code for a producer that was fenced.
inline ErrorCode ForClient(ErrorCode error, std::int16_t version, std::int16_t first_that_knows) {
  const bool is_unknown = error == ErrorCode::kProducerFenced && version < first_that_knows;
  return is_unknown ? ErrorCode::kInvalidProducerEpoch : error;
}

}  // namespace gneiss::server
