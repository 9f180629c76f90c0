// SPDX-License-Identifier: Apache-2.0
#include "server/cluster/raft/raft_library.h"

#include <cstdlib>
#include <thread>

#include <glog/logging.h>
#include <gtest/gtest.h>
#include <signal.h>
#include <sys/mman.h>
#include <sys/resource.h>
#include <unistd.h>

#include "protocol/base/lost_pages.h"

// The Go runtime must leave this process's signals as they are. Each case runs in a new process.
namespace gneiss::server {
namespace {

using ::testing::ExitedWithCode;
using ::testing::KilledBySignal;

class RaftLibraryDeathTest : public ::testing::Test {
 protected:
  RaftLibraryDeathTest() { GTEST_FLAG_SET(death_test_style, "threadsafe"); }
};

// A tick before the start is a nil dereference: a SIGSEGV that Go has to recover from.
void CallIntoGo() {
  CHECK(LoadRaftLibrary());
  RaftHandle handle;
  handle.Queue(RaftCommand::kTick);
  CHECK(handle.Execute().at(0).kind == RaftOutput::kPanic);
}

// Exits with 0 if `action` returns. Another thread is inside Go for most of that time.
void RunBesideGo(void (*action)()) {
  const rlimit no_core{0, 0};
  ::setrlimit(RLIMIT_CORE, &no_core);
  CallIntoGo();
  std::thread([] {
    while (true) CallIntoGo();
  }).detach();
  action();
  CallIntoGo();
  ::_exit(0);
}

void ReadLostPage() {
  const void* const page = ::mmap(nullptr, 1, PROT_READ, MAP_SHARED, ::memfd_create("", 0), 0);
  const LostPages lost({static_cast<const std::byte*>(page), 1});
  CHECK(*static_cast<const volatile char*>(page) == 0);
  CHECK(lost.any());
}

sigset_t OnlySigterm() {
  sigset_t signals;
  ::sigemptyset(&signals);
  ::sigaddset(&signals, SIGTERM);
  return signals;
}

void WaitForSigterms() {
  CallIntoGo();  // even before the signal is blocked
  static const sigset_t signals = OnlySigterm();
  ::pthread_sigmask(SIG_BLOCK, &signals, nullptr);
  RunBesideGo([] {
    for (int i = 0, signal = 0; i < 1000; ++i) {
      ::kill(::getpid(), SIGTERM);
      ::sigwait(&signals, &signal);
    }
  });
}

void SendHarmlessSignals() {
  int ends[2];
  CHECK(::pipe(ends) == 0);
  ::close(ends[0]);
  for (int i = 0; i < 1000; ++i) {
    CHECK(::write(ends[1], "x", 1) < 0);
    ::kill(::getpid(), SIGPIPE);
    ::kill(::getpid(), SIGURG);
  }
}

void SendSigquit() {
  ::kill(::getpid(), SIGQUIT);
  while (true) ::pause();
}

TEST_F(RaftLibraryDeathTest, SigtermReachesSigwait) {
  EXPECT_EXIT(WaitForSigterms(), ExitedWithCode(0), "");
}

TEST_F(RaftLibraryDeathTest, SigpipeAndSigurgStayHarmless) {
  EXPECT_EXIT((::signal(SIGPIPE, SIG_IGN), RunBesideGo(SendHarmlessSignals)), ExitedWithCode(0),
              "");
}

TEST_F(RaftLibraryDeathTest, SigquitAndAbortKeepTheirDefaultActions) {
  EXPECT_EXIT((::signal(SIGQUIT, SIG_DFL), RunBesideGo(SendSigquit)), KilledBySignal(SIGQUIT), "");
  EXPECT_EXIT(RunBesideGo(std::abort), KilledBySignal(SIGABRT), "");
}

TEST_F(RaftLibraryDeathTest, LostPagesAreHandledInBothLoadOrders) {
  EXPECT_EXIT(RunBesideGo(ReadLostPage), ExitedWithCode(0), "");
  EXPECT_EXIT((ReadLostPage(), RunBesideGo(ReadLostPage)), ExitedWithCode(0), "");
}

}  // namespace
}  // namespace gneiss::server
