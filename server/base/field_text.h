// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string>
#include <string_view>

#include "protocol/base/text.h"
#include "server/base/text.h"

namespace gneiss::server {

// A client's text as the value of a log line's field. With a space it could forge another field.
inline std::string FieldText(std::string_view text) {
  const std::string quotable = Quotable(text);
  return Join(Split(quotable, ' '), "\\x20");
}

}  // namespace gneiss::server
