// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <functional>
#include <memory>

#include "server/tools/client_config.h"
#include "server/tools/consumer/record_source.h"
#include "server/tools/options.h"

// What kafka-console-consumer and kafka-console-share-consumer have in common.
namespace gneiss::tools {

std::vector<OptionSpec> ConsoleOptionsWith(std::span<const OptionSpec> own);

// From the file, the properties, --group and --bootstrap-server.
Settings ConsoleClientSettings(const Options& options, std::string_view old_config_option);

// Prints records and ends the process. Returns 1 if `open` throws.
int PrintRecords(const Options& options,
                 const std::function<std::unique_ptr<consumer::RecordSource>()>& open);

}  // namespace gneiss::tools
