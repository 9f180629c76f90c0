// SPDX-License-Identifier: Apache-2.0
#include "server/net/response_queue.h"

#include <sys/socket.h>
#include <unistd.h>

#include <array>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include <gtest/gtest.h>

#include "server/base/limits.h"

namespace gneiss::server {
namespace {

class ResponseQueueTest : public ::testing::Test {
 protected:
  ResponseQueueTest() { EXPECT_EQ(::socketpair(AF_UNIX, SOCK_STREAM, 0, sockets_.data()), 0); }
  ~ResponseQueueTest() override {
    for (const int socket : sockets_) ::close(socket);
  }

  // Answers with these, in one piece each.
  void Answer(std::vector<std::string> fragments) {
    std::vector<Fragment> bytes;
    for (std::string& fragment : fragments) {
      sent_ += fragment;
      bytes.emplace_back(SharedBytes::Own(std::move(fragment)));
    }
    queue_.Complete(queue_.Reserve(), std::move(bytes), {});
  }
  bool Write() { return queue_.WriteSome(sockets_[0]).has_value(); }
  void Read() {
    std::array<char, 65'536> buffer;
    const ssize_t count = ::recv(sockets_[1], buffer.data(), buffer.size(), MSG_DONTWAIT);
    if (count > 0) received_.append(buffer.data(), static_cast<std::size_t>(count));
  }
  // Until the socket takes no more.
  void Fill() {
    while (queue_.has_output() && Write()) continue;
  }
  void Drain() {
    while (received_.size() < sent_.size()) {
      if (queue_.has_output()) Write();
      Read();
    }
  }

  std::array<int, 2> sockets_{};
  ResponseQueue queue_;
  std::string sent_;
  std::string received_;
};

std::string Text(std::size_t size, char first) {
  std::string text(size, first);
  for (std::size_t i = 0; i < size; ++i)
    text[i] = static_cast<char>(first + static_cast<int>(i % 23));
  return text;
}

TEST_F(ResponseQueueTest, ACopyTakesThePlaceOfWhatIsNotWrittenYet) {
  Answer({Text(100'000, 'a'), Text(3'000'000, 'b'), Text(70'000, 'c')});
  Fill();
  const std::uint64_t begin = queue_.written_bytes();
  const std::vector<Fragment> output = queue_.Output();
  const auto budget = std::make_shared<MemoryBudget>(std::size_t{4} << 20);
  Reservation charge(budget);
  ASSERT_TRUE(charge.TryGrowTo(queue_.output_bytes()));
  SharedBytes copy = ChargedCopy(output, std::move(charge)).value();
  // Meanwhile the peer reads on, and the next answer comes.
  for (int i = 0; i < 5; ++i) Read();
  Fill();
  EXPECT_GT(queue_.written_bytes(), begin);
  Answer({Text(50'000, 'd')});
  queue_.ReplaceOutput(begin, copy);
  EXPECT_FALSE(queue_.output_is_copied()) << "the next answer is not";
  copy = {};
  Drain();
  EXPECT_TRUE(received_ == sent_);
  EXPECT_EQ(queue_.output_bytes(), 0U);
  EXPECT_EQ(budget->used(), 0U);
}

TEST_F(ResponseQueueTest, ACopyThatComesTooLateChangesNothing) {
  Answer({Text(3'000'000, 'a')});
  Fill();
  const std::uint64_t begin = queue_.written_bytes();
  const auto budget = std::make_shared<MemoryBudget>(std::size_t{4} << 20);
  Reservation charge(budget);
  ASSERT_TRUE(charge.TryGrowTo(queue_.output_bytes()));
  const SharedBytes copy = ChargedCopy(queue_.Output(), std::move(charge)).value();
  Drain();
  Answer({Text(10, 'b')});
  queue_.ReplaceOutput(begin, copy);
  Drain();
  EXPECT_TRUE(received_ == sent_);
}

// The other connections of the loop have their turn in between.
TEST_F(ResponseQueueTest, OneWriteTakesABoundedPart) {
  Answer({Text(2 * limits::kBytesPerLoopTurn, 'a')});
  EXPECT_LE(*queue_.WriteSome(sockets_[0]), limits::kBytesPerLoopTurn);
}

}  // namespace
}  // namespace gneiss::server
