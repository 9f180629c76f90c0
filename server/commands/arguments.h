// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "protocol/base/result.h"
#include "server/config/broker_config.h"
#include "server/security/scram_user.h"

namespace gneiss::server {

// The words of a command line by what they are, in whichever order they came.
struct Arguments {
  std::vector<char*> flags;  // behind the program's name, as gflags wants them
  std::vector<std::string> words;
  ConfigMap settings;  // of every --set, and of --override, as Kafka's start script has it
  std::vector<ScramUser> scram_users;
  bool help = false;
  std::optional<Error> unknown_flag = std::nullopt;  // which matters if the command is known
};

// `flag_names`: those that a hint may name. An error is one sentence. Secrets are overwritten in
// `argv`, which every user sees in the process list.
Result<Arguments> SortArguments(int argc, char** argv,
                                std::span<const std::string_view> flag_names);

}  // namespace gneiss::server
