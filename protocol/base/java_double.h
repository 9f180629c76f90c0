// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string>

namespace gneiss {

// Double.toString(): "1000.0", "1.0E7".
std::string JavaDouble(double number);

}  // namespace gneiss
