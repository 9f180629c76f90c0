// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "server/remote/aws/s3_credentials.h"

namespace gneiss::server::remote {

// Adds the headers of AWS Signature Version 4 to `headers`, which are "Name: value", and signs all
// of them. The query of `url` is sorted and escaped. Pure.
void SignS3Request(std::string_view method, std::string_view url, const std::string& region,
                   const S3Keys& keys, TimestampMs now, std::vector<std::string>& headers);

// The URL that lets its bearer connect to MSK for 15 minutes. REQUIRES: S3Client::Load.
std::string PresignMskConnect(const std::string& region, const S3Keys& keys, TimestampMs now);

}  // namespace gneiss::server::remote
