// SPDX-License-Identifier: Apache-2.0
#include "server/cluster/raft/raft_library.h"

#include <cstdlib>
#include <filesystem>
#include <memory>
#include <string>
#include <system_error>

#include <dlfcn.h>
#include <glog/logging.h>
#include <signal.h>

#include "protocol/wire/reader.h"

namespace gneiss::server {
namespace {

using RaftCall = void* (*)(std::uintptr_t* handle, const void* input, std::size_t size,
                           std::size_t* result_size);

// Go's threads inherit the loading thread's signal mask, and must not receive the signals that
// main waits for. Go itself unblocks those that it needs.
void* OpenWithSignalsBlocked(const std::filesystem::path& path) {
  sigset_t all;
  sigset_t before;
  ::sigfillset(&all);
  ::pthread_sigmask(SIG_SETMASK, &all, &before);
  void* const library = ::dlopen(path.c_str(), RTLD_NOW | RTLD_LOCAL);
  ::pthread_sigmask(SIG_SETMASK, &before, nullptr);
  return library;
}

Result<RaftCall> OpenRaftLibrary(const std::filesystem::path& path) {
  // Go installs a SIGPIPE handler even where the signal is ignored. It has no use for one here.
  struct sigaction broken_pipe = {};
  ::sigaction(SIGPIPE, nullptr, &broken_pipe);
  void* const library = OpenWithSignalsBlocked(path);
  ::sigaction(SIGPIPE, &broken_pipe, nullptr);
  void* const call = library == nullptr ? nullptr : ::dlsym(library, "gneiss_raft_call_v1");
  if (call != nullptr) return reinterpret_cast<RaftCall>(call);
  return Fail(Errc::kInvalidArgument,
              std::string("cannot load the Raft library, which must be of the same build as this "
                          "program: ") +
                  ::dlerror());
}

Result<RaftCall> FindRaftLibrary() {
  std::error_code error;
  const auto bin = std::filesystem::read_symlink("/proc/self/exe", error).parent_path();
  if (error) {
    return Fail(Errc::kNotFound,
                "cannot find the Raft library: /proc/self/exe: " + error.message());
  }
  const auto lib = bin.parent_path() / "lib";
  for (const auto& directory : {lib / "gneiss", lib, bin}) {
    const auto path = directory / "libgneiss_raft.so";
    if (std::filesystem::exists(path, error)) return OpenRaftLibrary(path);
  }
  return Fail(Errc::kNotFound, "a controller needs libgneiss_raft.so in " +
                                   (lib / "gneiss").string() + ": run make build-raft");
}

const Result<RaftCall>& LoadedRaftCall() {
  static const auto& call = *new Result<RaftCall>(FindRaftLibrary());
  return call;
}

}  // namespace

Status LoadRaftLibrary() {
  GNEISS_RETURN_IF_ERROR(LoadedRaftCall());
  return {};
}

RaftHandle::~RaftHandle() {
  if (handle_ != 0) (*LoadedRaftCall())(&handle_, nullptr, 0, nullptr);
}

void RaftHandle::Queue(RaftCommand command, std::uint64_t a, std::uint64_t b,
                       const SharedBytes& data) {
  commands_.WriteInt8(static_cast<std::int8_t>(command));
  commands_.WriteInt64(static_cast<std::int64_t>(a));
  commands_.WriteInt64(static_cast<std::int64_t>(b));
  commands_.WriteBytes(wire::Form::kClassic, data);
}

std::vector<RaftOutputItem> RaftHandle::Execute() {
  CHECK(has_commands());
  const std::string input = commands_.TakeString();
  std::size_t size = 0;
  const std::shared_ptr<void> result(
      (*LoadedRaftCall())(&handle_, input.data(), input.size(), &size), std::free);
  wire::Reader in(SharedBytes(result, {static_cast<const std::byte*>(result.get()), size}));
  std::vector<RaftOutputItem> items;
  while (in.remaining() > 0) {
    items.push_back({.kind = static_cast<RaftOutput>(in.ReadInt8()),
                     .a = static_cast<std::uint64_t>(in.ReadInt64()),
                     .b = static_cast<std::uint64_t>(in.ReadInt64()),
                     .data = in.ReadBytes(wire::Form::kClassic)});
    CHECK(in.ok());
  }
  return items;
}

}  // namespace gneiss::server
