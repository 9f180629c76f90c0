// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <functional>
#include <string>
#include <string_view>

#include "server/tools/consumer/completed_fetch.h"
#include "server/tools/properties.h"

namespace gneiss::tools::consumer {

// Appends what one of Kafka's message formatters prints for a record. Throws Failure.
using Formatter = std::function<void(const ConsumerRecord& record, std::string& out)>;

// By the class name in any Kafka release. Null if the class is not built in.
Formatter MakeFormatter(std::string_view java_class, const Properties& properties);

}  // namespace gneiss::tools::consumer
