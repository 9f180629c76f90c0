// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <optional>
#include <string>

// The meanings of an unquoted scalar, as JSON.
namespace gneiss::seed {

// Without a schema. As in YAML 1.2, but zip codes (01067), phone numbers (+4930123456) and hashes
// (0x and more than 64 bits) stay text.
std::string UnquotedToJson(const std::string& text);
// For a schema that does not take that: the text for a number or a boolean, and the reverse.
std::optional<std::string> AlternativeJson(const std::string& text);

}  // namespace gneiss::seed
