// SPDX-License-Identifier: Apache-2.0
#include "server/net/fragment_writer.h"

#include <linux/filter.h>
#include <linux/seccomp.h>
#include <sys/mman.h>
#include <sys/prctl.h>
#include <sys/socket.h>
#include <sys/syscall.h>
#include <unistd.h>

#include <array>
#include <random>
#include <string>
#include <thread>
#include <vector>

#include <gtest/gtest.h>

#include "protocol/base/lost_pages.h"
#include "protocol/records/batch_builder.h"
#include "server/net/response_queue.h"

namespace gneiss::server {
namespace {

// A queue of responses and the peer of its socket.
struct QueueAndPeer {
  QueueAndPeer() {
    EXPECT_EQ(::socketpair(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK, 0, ends.data()), 0);
  }
  ~QueueAndPeer() {
    for (const int end : ends) ::close(end);
  }

  void Respond(const Fragment& fragment) {
    fragment.AppendTo(expected);
    queue.Complete(queue.Reserve(), {fragment}, {});
  }
  Result<std::size_t> Write() { return queue.WriteSome(ends[0]); }
  void Receive(std::size_t bytes) {
    std::string buffer(bytes, '\0');
    const ssize_t count = ::recv(ends[1], buffer.data(), bytes, 0);
    if (count > 0) received.append(buffer, 0, static_cast<std::size_t>(count));
  }

  std::array<int, 2> ends{};
  ResponseQueue queue;
  std::string expected;
  std::string received;
};

class FragmentWriterTest : public ::testing::Test {
 protected:
  static constexpr std::size_t kFileBytes = std::size_t{1} << 20;

  FragmentWriterTest() {
    for (std::byte& byte : file_) byte = static_cast<std::byte>(random_());
  }
  ~FragmentWriterTest() override { ::munmap(file_.data(), kFileBytes); }

  // Batches with other bytes between them, as in a file.
  Fragment Batches(std::size_t batch_bytes, bool is_mapped = true) const {
    const auto slices = std::make_shared<std::vector<Fragment::Slice>>();
    for (std::size_t at = 19; at + batch_bytes <= kFileBytes; at += batch_bytes + 36) {
      slices->emplace_back(file_.subspan(at, batch_bytes));
    }
    return {slices, *slices, is_mapped};
  }

  void ExpectSlowPeersGetTheirOwnBytes() {
    std::array<QueueAndPeer, 2> peers;
    for (const std::size_t bytes : {61U, 270U, 509U, 600U, 16'000U, 300'000U}) {
      for (QueueAndPeer& peer : peers) {
        peer.Respond(Fragment(SharedBytes::CopyOf("header")));
        peer.Respond(Batches(bytes + random_() % 8));
      }
    }
    while (peers[0].queue.has_output() || peers[1].queue.has_output()) {
      QueueAndPeer& peer = peers[random_() % 2];
      if (!peer.queue.has_output()) continue;
      const Result<std::size_t> written = peer.Write();
      ASSERT_TRUE(written || written.error().code == Errc::kWouldBlock);
      peer.Receive(random_() % 50'000);
    }
    for (QueueAndPeer& peer : peers) {
      peer.Receive(peer.expected.size());
      EXPECT_TRUE(peer.received == peer.expected);
    }
  }

  std::mt19937 random_{35};
  const std::span<std::byte> file_{
      static_cast<std::byte*>(
          ::mmap(nullptr, kFileBytes, PROT_READ | PROT_WRITE, MAP_PRIVATE | MAP_ANONYMOUS, -1, 0)),
      kFileBytes};
};

TEST_F(FragmentWriterTest, ConnectionsThatShareAThreadGetTheirOwnBytes) {
  ExpectSlowPeersGetTheirOwnBytes();
}

// Podman's default profile is such a sandbox.
TEST_F(FragmentWriterTest, SendsWhereASandboxRefusesSplicing) {
  for (const std::uint32_t call : std::array<std::uint32_t, 2>{SYS_vmsplice, SYS_splice}) {
    const std::jthread sandboxed([&] {
      std::array<sock_filter, 4> rules{{BPF_STMT(BPF_LD | BPF_W | BPF_ABS, 0),
                                        BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, call, 0, 1),
                                        BPF_STMT(BPF_RET | BPF_K, SECCOMP_RET_ERRNO | EPERM),
                                        BPF_STMT(BPF_RET | BPF_K, SECCOMP_RET_ALLOW)}};
      const sock_fprog filter{.len = rules.size(), .filter = rules.data()};
      if (::prctl(PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0) != 0 ||
          ::prctl(PR_SET_SECCOMP, SECCOMP_MODE_FILTER, &filter) != 0) {
        GTEST_SKIP() << "this kernel has no seccomp filters";
      }
      ExpectSlowPeersGetTheirOwnBytes();
    });
  }
}

TEST_F(FragmentWriterTest, HeapMemoryMayBeReusedOnceItIsWritten) {
  QueueAndPeer peer;
  peer.Respond(Batches(300'000, /*is_mapped=*/false));
  const std::size_t written = peer.Write().value();
  std::ranges::fill(file_, std::byte{0});
  peer.Receive(written);
  EXPECT_TRUE(peer.received == peer.expected.substr(0, written));
}

TEST_F(FragmentWriterTest, NothingIsSentOrCopiedFromAFileWithLostPages) {
  const int truncated = ::memfd_create("truncated", 0);
  ASSERT_NE(::mmap(file_.data(), kFileBytes, PROT_READ, MAP_SHARED | MAP_FIXED, truncated, 0),
            MAP_FAILED);
  ::close(truncated);
  const LostPages watched(file_);
  // RocksDB's iterators do not say whether a batch is in a mapped file.
  for (const Fragment& fragment :
       {Batches(270), Batches(4000), Batches(300'000), Batches(270, /*is_mapped=*/false)}) {
    QueueAndPeer peer;
    peer.Respond(fragment);
    const Result<std::size_t> written = peer.Write();
    EXPECT_TRUE(!written && written.error().code == Errc::kStorage);
    peer.Receive(1);
    EXPECT_EQ(peer.received, "");
    EXPECT_FALSE(ChargedCopy(peer.queue.Output(), Reservation(std::make_shared<MemoryBudget>(0))));
  }
}

TEST_F(FragmentWriterTest, DamageOfAPartlySentBatchIsFoundWhenItIsReloaded) {
  records::BatchBuilder builder;
  builder.Add(std::nullopt, "value");
  std::string batch = builder.Build().value();
  const std::array<Fragment::Slice, 1> slices{AsBytes(batch)};
  Fragment fragment(nullptr, slices, /*is_mapped=*/true);
  fragment.RemovePrefix(30);
  EXPECT_TRUE(IsStillIntact(fragment));
  ++batch.back();
  EXPECT_FALSE(IsStillIntact(fragment));
}

TEST_F(FragmentWriterTest, SplicingToAClosedPeerRaisesNoSignal) {
  QueueAndPeer peer;
  ::close(std::exchange(peer.ends[1], -1));
  peer.Respond(Batches(300'000));
  EXPECT_EQ(peer.Write().error().code, Errc::kShuttingDown);
}

TEST_F(FragmentWriterTest, EvictedPagesOfAPendingResponseAreReported) {
  QueueAndPeer peer;
  peer.Respond(Batches(270));
  EXPECT_TRUE(peer.queue.EvictedOutput().empty());
  ASSERT_EQ(::madvise(file_.data() + kFileBytes / 2, kFileBytes / 4, MADV_DONTNEED), 0);
  EXPECT_EQ(peer.queue.EvictedOutput().size(), 1U);
}

}  // namespace
}  // namespace gneiss::server
