// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstddef>
#include <span>
#include <string>

#include "protocol/api_keys.h"
#include "protocol/base/result.h"
#include "protocol/error_codes.h"

namespace gneiss::server::proxy {

bool HasErrorResponse(protocol::ApiKey key);

struct ErrorResponse {
  std::string frame;
  // An incremental fetch does not name its partitions. It gets FETCH_SESSION_ID_NOT_FOUND instead,
  // so that the client's next fetch does.
  protocol::ErrorCode error;
};

// A response with `error` for each partition. `request` is a frame without its size.
// Errors: kMalformed.
Result<ErrorResponse> RespondWithError(std::span<const std::byte> request,
                                       protocol::ErrorCode error);

}  // namespace gneiss::server::proxy
