// SPDX-License-Identifier: Apache-2.0
#include "protocol/base/hex.h"

#include <boost/algorithm/hex.hpp>

namespace gneiss {

std::string ToHex(std::string_view bytes) {
  std::string text(2 * bytes.size(), '\0');
  boost::algorithm::hex_lower(bytes.begin(), bytes.end(), text.begin());
  return text;
}

}  // namespace gneiss
