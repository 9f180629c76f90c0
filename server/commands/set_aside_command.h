// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string>
#include <vector>
#include "protocol/base/result.h"
#include "server/config/broker_config.h"

namespace gneiss::server {

struct SetAsideArguments {
  std::vector<std::string> words{};  // the action, then ids or topics
  std::string topic{};
  bool append = false;
  bool all = false;
};

// `gneiss set-aside`. It asks the broker on the data directories of `config`; list and purge also
// work while none serves. Returns the text to print.
Result<std::string> RunSetAside(BrokerConfig config, const SetAsideArguments& arguments);

}  // namespace gneiss::server
