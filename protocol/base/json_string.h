// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string>
#include <string_view>

namespace gneiss {

// All are valid JSON. They differ in spelling, on which stored schemas and tool output depend.
enum class JsonEscapes {
  kJackson,  // all short escapes, and upper-case hex digits
  kNumeric,  // no short escapes for control characters
  kYaml,     // also escapes what YAML forbids in a file or takes for a line end
};

// Appends `text` in double quotes. Invalid UTF-8 becomes U+FFFD. Threads: any.
void AppendJsonString(std::string_view text, std::string& out,
                      JsonEscapes escapes = JsonEscapes::kJackson);

}  // namespace gneiss
