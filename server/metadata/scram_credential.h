// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <string>

namespace gneiss::server {

// ON DISK: never renumber. The wire's numbers as well.
enum class ScramMechanism : std::int8_t { kSha256 = 1, kSha512 = 2 };

// What is kept of a user's password for one mechanism. It proves a login, but does not allow one.
struct ScramCredential {
  std::string salt;
  std::string stored_key;
  std::string server_key;
  std::int32_t iterations = 0;

  bool operator==(const ScramCredential&) const = default;
};

struct ScramUser {
  std::string name;
  ScramMechanism mechanism = ScramMechanism::kSha256;
  ScramCredential credential;
};

}  // namespace gneiss::server
