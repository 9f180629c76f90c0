// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <optional>
#include <string_view>

#include "server/net/http/http_message.h"

namespace gneiss::registry {

// Keeps web pages from using the network position or the saved credentials of their visitor.
// Returns the reason for a refusal. `bound_host` is that of the listener. Threads: any.
std::optional<std::string_view> WhyRefusedAsWebPage(const server::HttpRequest& request,
                                                    std::string_view bound_host);

}  // namespace gneiss::registry
