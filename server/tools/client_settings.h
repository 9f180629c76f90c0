// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string>

#include "server/tools/client_keys.h"
#include "server/tools/failure.h"

namespace gneiss::tools {

// The steps before a client's settings are validated.

// Substitutes the variables of config.providers and trims the values. As in Java, a variable
// without a value is left in place. Throws Failure for an unknown provider or a missing file.
Settings ResolveClientSettings(const Settings& given);

// Adds Java's settings for those that are given by librdkafka's names. Java ignores these names,
// so an invalid value is skipped with a warning.
void TranslateLibrdkafkaSettings(const ClientKeys& keys, Settings& settings);

Failure InvalidClientConfig(std::string message);  // a ConfigException

}  // namespace gneiss::tools
