// SPDX-License-Identifier: Apache-2.0
#include "server/security/first_users.h"

#include <fstream>
#include <optional>
#include <system_error>
#include <utility>

#include "protocol/base/base64.h"
#include "server/security/hashes.h"
#include "server/security/sasl_login.h"

namespace gneiss::server {

std::string FirstUsersText(const std::vector<ScramUser>& users) {
  std::string text;
  for (const ScramUser& user : users) {
    const ScramCredential& keys = user.credential;
    text += user.mechanism == ScramMechanism::kSha256 ? "SCRAM-SHA-256 " : "SCRAM-SHA-512 ";
    text += std::to_string(keys.iterations);
    for (const std::string* bytes : {&keys.salt, &keys.stored_key, &keys.server_key, &user.name}) {
      text += ' ' + Base64(*bytes);
    }
    text += '\n';
  }
  return text;
}

Result<std::vector<ScramUser>> ReadFirstUsers(const std::filesystem::path& directory) {
  const std::filesystem::path path = directory / kFirstUsersFile;
  std::vector<ScramUser> users;
  std::error_code error;
  if (!std::filesystem::exists(path, error)) return users;
  std::ifstream file(path);
  std::string mechanism, salt, stored_key, server_key, name;
  int iterations = 0;
  while (file >> mechanism >> iterations >> salt >> stored_key >> server_key >> name) {
    const std::optional<HashKind> hash = ScramHashOf(mechanism);
    ScramUser user;
    user.name = FromBase64(name).value_or("");
    user.mechanism = hash == HashKind::kSha512 ? ScramMechanism::kSha512 : ScramMechanism::kSha256;
    user.credential = {.salt = FromBase64(salt).value_or(""),
                       .stored_key = FromBase64(stored_key).value_or(""),
                       .server_key = FromBase64(server_key).value_or(""),
                       .iterations = iterations};
    const bool is_whole = hash && !user.name.empty() && !user.credential.salt.empty() &&
                          user.credential.stored_key.size() == HashBytes(*hash) &&
                          user.credential.server_key.size() == HashBytes(*hash);
    if (!is_whole) return Fail(Errc::kCorrupt, path.string() + " was not written by kafka-storage");
    users.push_back(std::move(user));
  }
  if (!file.eof()) return Fail(Errc::kStorage, path.string() + " cannot be read");
  return users;
}

}  // namespace gneiss::server
