// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <chrono>
#include <filesystem>
#include <string>

#include "protocol/base/result.h"
#include "server/net/http/http_message.h"

namespace gneiss::server {

// Asks the broker that runs on `data_dir`, by way of its Unix socket. kNotFound: none listens
// there. Blocks for as long as the response takes, provided that the broker passes a health check
// within `patience` after each `patience`.
Result<HttpResponse> AskBroker(const std::filesystem::path& data_dir, const std::string& method,
                               const std::string& target,
                               std::chrono::milliseconds patience = std::chrono::seconds(30));

}  // namespace gneiss::server
