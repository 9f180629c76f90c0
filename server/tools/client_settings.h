// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string>
#include <vector>

#include "server/tools/cluster.h"

namespace gneiss::tools {

// Substitutes the variables of config.providers and trims the values. Throws Failure.
Settings ResolveClientSettings(const Settings& given);

// The settings of Java's clients by the names and in the forms of librdkafka. The names of those
// that only mean something to a JVM go to `unused`. Throws Failure for a key store that cannot be
// read.
Settings ForRdKafka(const Settings& java_settings, std::vector<std::string>& unused);

}  // namespace gneiss::tools
