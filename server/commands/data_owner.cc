// SPDX-License-Identifier: Apache-2.0
#include "server/commands/data_owner.h"

#include <grp.h>
#include <pwd.h>
#include <sys/stat.h>
#include <unistd.h>

#include <array>
#include <cerrno>
#include <string>
#include <system_error>

#include "engine/format/format.h"

namespace gneiss::server {
namespace {

// A container's user need not be in the host's passwd.
bool TakeGroupsOf(const struct stat& owner) {
  passwd entry{};
  passwd* user = nullptr;
  std::array<char, 4096> text{};
  ::getpwuid_r(owner.st_uid, &entry, text.data(), text.size(), &user);
  const int taken =
      user != nullptr ? ::initgroups(user->pw_name, owner.st_gid) : ::setgroups(0, nullptr);
  return taken == 0 && ::setgid(owner.st_gid) == 0;
}

}  // namespace

// A volume's root directory often belongs to root, but the broker has written FORMAT.
Status BecomeOwnerOf(const std::filesystem::path& directory) {
  const std::filesystem::path format = directory / engine::format::kFormatFile;
  struct stat owner{};
  if (::geteuid() != 0 || ::stat(format.c_str(), &owner) != 0 || owner.st_uid == 0) return {};
  if (TakeGroupsOf(owner) && ::setuid(owner.st_uid) == 0 && ::access(format.c_str(), R_OK) == 0)
    return {};
  return Fail(
      Errc::kStorage,
      "The data in " + directory.string() + " belongs to the user " + std::to_string(owner.st_uid) +
          ", as whom this command cannot reach it: " + std::generic_category().message(errno) +
          ". Run it where the broker runs, as the broker's user.");
}

}  // namespace gneiss::server
