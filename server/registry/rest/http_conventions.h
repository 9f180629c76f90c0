// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "server/net/http/http_message.h"

namespace gneiss::registry {

// What all routes have in common: media types, the form of errors, and path prefixes. Threads: any.

inline constexpr std::string_view kRegistryMediaType = "application/vnd.schemaregistry.v1+json";

// None: the Accept header admits no type of ours.
std::optional<std::string_view> ResponseMediaType(std::string_view accept);
bool IsRequestMediaType(std::string_view content_type);

// The status is the first three digits of `code`.
server::HttpResponse ErrorResponse(int code, std::string_view message);
// Gives that form to the errors of the HTTP server itself.
void RewriteResponse(server::HttpResponse& response);

// Drops empty segments at both ends of the path, and moves a prefix /contexts/NAME into the subject
// or the parameter that it qualifies.
void RewriteTarget(server::HttpTarget& target);

}  // namespace gneiss::registry
