// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstddef>
#include <string>
#include <string_view>

namespace gneiss::server {

// What authentication needs of cryptography, by OpenSSL. Bytes are strings here. Threads: any.

enum class HashKind { kSha256, kSha512 };
std::size_t HashBytes(HashKind kind);

std::string HashOf(HashKind kind, std::string_view bytes);
std::string HmacOf(HashKind kind, std::string_view key, std::string_view bytes);
// PBKDF2 with HMAC: as long as the hash. Milliseconds of work, on purpose.
std::string StretchedKey(HashKind kind, std::string_view password, std::string_view salt,
                         int iterations);

// Takes as long for each `given` of the same length, whatever of it is right.
bool EqualsSecretly(std::string_view secret, std::string_view given);

// Nobody can guess them.
std::string RandomBytes(std::size_t count);

}  // namespace gneiss::server
