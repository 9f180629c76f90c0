// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string_view>

#include "protocol/base/result.h"
#include "server/metadata/scram_credential.h"

namespace gneiss::server {

// A user as kafka-storage takes it: SCRAM-SHA-256=[name=alice,password=alice-secret]. Instead of
// the password there may be saltedpassword and salt, both in Base64; iterations=4096 if it is not
// given. A value with a comma stands in quotes.
// Errors are ends of sentences that repeat no password. Takes milliseconds. Threads: any.
Result<ScramUser> ParseScramUser(std::string_view text);

}  // namespace gneiss::server
