// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "server/remote/s3_credentials.h"

namespace gneiss::server::remote {

// Adds the headers of AWS Signature Version 4 to `headers`, which are "Name: value", and signs all
// of them. The query of `url` is sorted and escaped. Pure.
void SignS3Request(std::string_view method, std::string_view url, const std::string& region,
                   const S3Keys& keys, TimestampMs now, std::vector<std::string>& headers);

}  // namespace gneiss::server::remote
