// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <filesystem>
#include <string>
#include <vector>

#include "protocol/base/result.h"
#include "server/metadata/scram_credential.h"

namespace gneiss::server {

// `kafka-storage format --add-scram` comes before a broker has begun the data directory. It leaves
// the users there in this file, with the keys of their passwords, and they are the broker's first.
inline constexpr char kFirstUsersFile[] = "FIRST_USERS";

std::string FirstUsersText(const std::vector<ScramUser>& users);
// None where there is no such file. Errors are sentences for an operator.
Result<std::vector<ScramUser>> ReadFirstUsers(const std::filesystem::path& directory);

}  // namespace gneiss::server
