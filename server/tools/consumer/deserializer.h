// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <functional>
#include <string>
#include <string_view>

#include "server/tools/properties.h"

namespace gneiss::tools::consumer {

// Appends the text of the object that one of Kafka's deserializers makes of `bytes`. Throws
// Failure.
using Deserializer = std::function<void(std::string_view bytes, std::string& out)>;

// The deserializer that the formatter's properties name for `part`: key, value or headers. Without
// one, or after logging that it is unknown, bytes are printed as they are.
Deserializer MakeDeserializer(const Properties& properties, const std::string& part);

// A Java class name without its package.
std::string_view SimpleClassName(std::string_view java_class);

}  // namespace gneiss::tools::consumer
