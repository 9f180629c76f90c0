// SPDX-License-Identifier: Apache-2.0
#include "server/commands/container/bash.h"

#include <fcntl.h>
#include <poll.h>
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
                        int output, short flags = 0) {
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
  ::posix_spawnattr_setflags(&attributes, static_cast<short>(flags | POSIX_SPAWN_SETSIGDEF));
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

// Leaves the exit status for WaitForBash.
bool HasBashExited(pid_t child) {
  siginfo_t info{};
  return ::waitid(P_PID, static_cast<id_t>(child), &info, WEXITED | WNOHANG | WNOWAIT) != 0 ||
         info.si_pid != 0;
}

Result<std::string> ReadUntilBashExits(pid_t child, int input, std::chrono::milliseconds timeout) {
  constexpr int kPollMs = 10;
  const auto deadline = std::chrono::steady_clock::now() + timeout;
  pollfd source{.fd = input, .events = POLLIN, .revents = 0};
  std::string output;
  while (source.fd >= 0 || !HasBashExited(child)) {
    if (std::chrono::steady_clock::now() >= deadline)
      return Fail(Errc::kTimedOut, "timed out after " + std::to_string(timeout.count()) + " ms");
    if (::poll(&source, 1, kPollMs) <= 0) continue;
    char buffer[4096];
    const ssize_t size = ::read(input, buffer, sizeof buffer);
    if (size <= 0) {
      source.fd = -1;  // from now on poll only sleeps
      continue;
    }
    output.append(buffer, static_cast<std::size_t>(size));
    if (output.size() > kBashOutputBytesMax)
      return Fail(Errc::kInvalidArgument, "more than 64 KiB of output");
  }
  return output;
}

}  // namespace

Status RunBash(std::vector<std::string> arguments, const ConfigMap& environment) {
  GNEISS_ASSIGN_OR_RETURN(const pid_t child,
                          SpawnBash(std::move(arguments), environment, STDERR_FILENO));
  return WaitForBash(child);
}

Result<std::string> BashOutput(const std::string& command, const ConfigMap& environment,
                               std::chrono::milliseconds timeout) {
  int ends[2];
  if (::pipe2(ends, O_CLOEXEC) != 0) return CannotRunBash(errno);
  const Result<pid_t> child =
      SpawnBash({"-c", command}, environment, ends[1], POSIX_SPAWN_SETPGROUP);
  ::close(ends[1]);
  Result<std::string> output = child ? ReadUntilBashExits(*child, ends[0], timeout)
                                     : Result<std::string>(std::unexpected(child.error()));
  ::close(ends[0]);
  if (!child) return output;
  if (!output) ::kill(-*child, SIGKILL);
  const Status ended = WaitForBash(*child);
  if (!output) return output;
  if (!ended) return std::unexpected(ended.error());
  output->erase(output->find_last_not_of('\n') + 1);
  return output;
}

}  // namespace gneiss::server
