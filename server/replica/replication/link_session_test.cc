// SPDX-License-Identifier: Apache-2.0
#include "server/replica/replication/link_session.h"

#include <string>

#include <gtest/gtest.h>

#include "protocol/error_codes.h"

namespace gneiss::server {
namespace {

PartitionKey Key(int partition) {
  Uuid topic;
  topic.bytes[15] = 9;
  return {topic, PartitionId(partition)};
}

class LinkSessionTest : public ::testing::Test {
 protected:
  void Want(int partition, std::int64_t offset) {
    session_.Want(Key(partition),
                  {.leader_epoch = LeaderEpoch(1),
                   .position = {.offset = Offset(offset), .log_start = {}, .high_watermark = {}}});
  }

  // "id/epoch: partition@offset ... -forgotten"
  std::string Next() {
    const LinkSession::Request request = session_.Next();
    std::string text = std::to_string(request.id) + "/" + std::to_string(request.epoch) + ":";
    for (const LinkSession::Named& named : request.named) {
      text += " " + std::to_string(named.key.partition.value()) + "@" +
              std::to_string(named.wanted.position.offset.value());
    }
    for (const PartitionKey& key : request.forgotten) {
      text += " -" + std::to_string(key.partition.value());
    }
    return text + (request.answer_lost ? " lost" : "");
  }
  bool Answer(std::int32_t session_id, protocol::ErrorCode error = protocol::ErrorCode::kNone) {
    return session_.Answered(error, session_id);
  }
  void Written(int partition, std::int64_t end) {
    session_.Written(Key(partition),
                     {.offset = Offset(end), .log_start = {}, .high_watermark = {}});
  }

  LinkSession session_;
};

TEST_F(LinkSessionTest, OnlyWhatHasChangedIsNamed) {
  Want(0, 5);
  Want(1, 6);
  EXPECT_EQ(Next(), "0/0: 0@5 1@6");
  EXPECT_TRUE(Answer(77));
  EXPECT_EQ(Next(), "77/1:");
  EXPECT_TRUE(Answer(77));
  Want(1, 8);
  Want(0, 5);  // as before
  EXPECT_EQ(Next(), "77/2: 1@8");
}

TEST_F(LinkSessionTest, WhatIsNotWantedLeavesTheSessionAndMayComeBack) {
  Want(0, 5);
  Want(1, 6);
  Next();
  Answer(77);
  session_.Unwant(Key(1));
  EXPECT_EQ(session_.wanted(), 1U);
  EXPECT_FALSE(session_.Wants(Key(1)));
  EXPECT_EQ(Next(), "77/1: -1");
  Answer(77);
  Want(1, 6);
  EXPECT_EQ(Next(), "77/2: 1@6");
}

TEST_F(LinkSessionTest, APartitionThatWritesBetweenTwoRequestsIsOnlyNamedAnew) {
  Want(0, 5);
  Next();
  Answer(77);
  session_.Unwant(Key(0));
  Want(0, 9);
  EXPECT_EQ(Next(), "77/1: 0@9");
}

TEST_F(LinkSessionTest, ALeaderWithoutASessionForUsHearsOfAllEachTime) {
  Want(0, 5);
  Next();
  EXPECT_TRUE(Answer(0));
  EXPECT_EQ(Next(), "0/0: 0@5");
}

TEST_F(LinkSessionTest, ASessionThatTheLeaderHasForgottenBeginsAnew) {
  Want(0, 5);
  Next();
  Answer(77);
  Next();
  EXPECT_FALSE(Answer(0, protocol::ErrorCode::kFetchSessionIdNotFound));
  EXPECT_EQ(Next(), "0/0: 0@5");
}

// With its old id, so that the leader can close what is left of it.
TEST_F(LinkSessionTest, AfterALostConnectionAllIsNamedAgain) {
  Want(0, 5);
  Next();
  Answer(77);
  session_.Lost();
  EXPECT_EQ(Next(), "77/0: 0@5");
  EXPECT_TRUE(Answer(78));
  EXPECT_EQ(Next(), "78/1:");
}

// By FetchWriteBatches the leader goes on by itself behind what it has sent.
TEST_F(LinkSessionTest, WhatIsWrittenNeedNotBeNamed) {
  Want(0, 5);
  Want(1, 6);
  Next();
  Answer(77);
  for (const int partition : {0, 1}) {
    session_.Shipped(Key(partition), Offset(9));
    session_.Unwant(Key(partition));
    Written(partition, 9);
    Want(partition, 9);
  }
  EXPECT_EQ(Next(), "77/1:");
  Want(1, 7);  // cut meanwhile
  EXPECT_EQ(Next(), "77/2: 1@7");
}

// Else the leader would count records as replicated that are not.
TEST_F(LinkSessionTest, WhatIsShippedAndNotWrittenIsNamedOrForgotten) {
  for (const int partition : {0, 1, 2}) Want(partition, 5);
  Next();
  Answer(77);
  for (const int partition : {0, 1, 2}) session_.Shipped(Key(partition), Offset(9));
  session_.Unwant(Key(0));  // it is still being written
  Want(1, 5);               // the records were damaged
  Written(2, 8);            // not all of them
  Want(2, 8);
  EXPECT_EQ(Next(), "77/1: 1@5 2@8 -0");
}

TEST_F(LinkSessionTest, WhatWasWrittenForAnotherSessionIsNamed) {
  Want(0, 5);
  Next();
  Answer(77);
  session_.Shipped(Key(0), Offset(9));
  session_.Lost();
  Written(0, 9);
  Want(0, 9);
  EXPECT_EQ(Next(), "77/0: 0@9");
}

TEST_F(LinkSessionTest, ALostAnswerIsToldOnce) {
  Want(0, 5);
  Next();
  Answer(77);
  Next();
  session_.GivenUp();
  EXPECT_EQ(Next(), "77/2: lost");
  EXPECT_EQ(Next(), "77/3:");
}

TEST_F(LinkSessionTest, APartitionKeepsItsSlotAsLongAsItIsInTheSession) {
  Want(0, 5);
  Want(1, 6);
  const LinkSession::Request first = session_.Next();
  Answer(77);
  ASSERT_EQ(first.named.size(), 2U);
  for (const LinkSession::Named& named : first.named) {
    ASSERT_NE(session_.Find(named.slot), nullptr);
    EXPECT_EQ(*session_.Find(named.slot), named.key);
  }
  session_.Unwant(Key(0));
  Want(2, 7);
  Want(1, 8);
  const LinkSession::Request next = session_.Next();
  ASSERT_EQ(next.named.size(), 2U);
  EXPECT_EQ(next.named[0].slot, first.named[1].slot);
  EXPECT_EQ(*session_.Find(next.named[1].slot), Key(2));
  EXPECT_EQ(session_.Find(0), nullptr);
  EXPECT_EQ(session_.Find(3), nullptr);
}

}  // namespace
}  // namespace gneiss::server
