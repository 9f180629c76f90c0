// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string>

#include "server/config/properties.h"
#include "server/security/sasl_login.h"

namespace gneiss::server {

inline constexpr char kMskMechanism[] = "AWS_MSK_IAM";

// The login for Amazon MSK: OAUTHBEARER with a presigned URL, which names no broker. The region may
// come from `bootstrap_host`. An error names the setting.
Result<SaslLogin> ReadMskLogin(const Properties& properties, const std::string& bootstrap_host);

}  // namespace gneiss::server
