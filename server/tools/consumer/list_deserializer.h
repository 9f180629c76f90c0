// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string_view>

#include "server/tools/consumer/deserializer.h"

namespace gneiss::tools::consumer {

// Prints what Kafka's ListSerializer wrote as "[a, null, b]". `element_type` is the name of the
// element's deserializer without its suffix, such as "Long".
Deserializer MakeListDeserializer(std::string_view element_type, Deserializer element);

}  // namespace gneiss::tools::consumer
