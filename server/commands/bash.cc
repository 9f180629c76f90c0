// SPDX-License-Identifier: Apache-2.0
#include "server/commands/bash.h"

#include <fcntl.h>
#include <spawn.h>
#include <sys/wait.h>
#include <unistd.h>

#include <cerrno>
#include <csignal>
#include <cstring>
#include <utility>

namespace gneiss::server {
namespace {

constexpr std::size_t kBashOutputBytesMax = 64 << 10;

std::unexpected<Error> CannotRunBash(int error) {
  return Fail(Errc::kInternal, std::string("cannot run bash: ") + std::strerror(error));
}

std::vector<char*> NullTerminated(std::vector<std::string>& strings) {
  std::vector<char*> pointers;
  for (std::string& one : strings) pointers.push_back(one.data());
  pointers.push_back(nullptr);
  return pointers;
}

Result<pid_t> SpawnBash(std::vector<std::string> arguments, const ConfigMap& environment,
                        int output) {
  arguments.insert(arguments.begin(), "bash");
  std::vector<std::string> assignments;
  for (const auto& [name, value] : environment) assignments.push_back(name + "=" + value);
  posix_spawn_file_actions_t actions;
  ::posix_spawn_file_actions_init(&actions);
  ::posix_spawn_file_actions_adddup2(&actions, output, STDOUT_FILENO);
  // The broker ignores SIGPIPE, which pipelines rely on.
  sigset_t signals;
  ::sigfillset(&signals);
  posix_spawnattr_t attributes;
  ::posix_spawnattr_init(&attributes);
  ::posix_spawnattr_setsigdefault(&attributes, &signals);
  ::posix_spawnattr_setflags(&attributes, POSIX_SPAWN_SETSIGDEF);
  pid_t child = 0;
  const int error =
      ::posix_spawnp(&child, "bash", &actions, &attributes, NullTerminated(arguments).data(),
                     NullTerminated(assignments).data());
  ::posix_spawnattr_destroy(&attributes);
  ::posix_spawn_file_actions_destroy(&actions);
  if (error != 0) return CannotRunBash(error);
  return child;
}

Status WaitForBash(pid_t child) {
  int status = 0;
  if (::waitpid(child, &status, 0) < 0) return CannotRunBash(errno);
  if (status == 0) return {};
  return Fail(Errc::kInvalidArgument, WIFEXITED(status)
                                          ? "exit code " + std::to_string(WEXITSTATUS(status))
                                          : "signal " + std::to_string(WTERMSIG(status)));
}

}  // namespace

Status RunBash(std::vector<std::string> arguments, const ConfigMap& environment) {
  GNEISS_ASSIGN_OR_RETURN(const pid_t child,
                          SpawnBash(std::move(arguments), environment, STDERR_FILENO));
  return WaitForBash(child);
}

Result<std::string> BashOutput(const std::string& command, const ConfigMap& environment) {
  int ends[2];
  if (::pipe2(ends, O_CLOEXEC) != 0) return CannotRunBash(errno);
  const Result<pid_t> child = SpawnBash({"-c", command}, environment, ends[1]);
  ::close(ends[1]);
  std::string output;
  while (output.size() <= kBashOutputBytesMax) {
    char buffer[4096];
    const ssize_t size = ::read(ends[0], buffer, sizeof buffer);
    if (size <= 0) break;
    output.append(buffer, static_cast<std::size_t>(size));
  }
  ::close(ends[0]);
  if (!child) return std::unexpected(child.error());
  const Status ended = WaitForBash(*child);
  if (output.size() > kBashOutputBytesMax)
    return Fail(Errc::kInvalidArgument, "more than 64 KiB of output");
  if (!ended) return std::unexpected(ended.error());
  output.erase(output.find_last_not_of('\n') + 1);
  return output;
}

}  // namespace gneiss::server
