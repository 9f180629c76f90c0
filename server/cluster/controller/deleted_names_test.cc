// SPDX-License-Identifier: Apache-2.0
#include "server/cluster/controller/deleted_names.h"

#include <string>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "engine/testing/manual_clock.h"
#include "server/metadata/metadata_fold.h"

namespace gneiss::server {
namespace {

using ::testing::IsEmpty;
using ::testing::UnorderedElementsAre;

class DeletedNamesTest : public ::testing::Test {
 protected:
  Uuid Create(const std::string& name) {
    protocol::TopicRecord record;
    record.name = name;
    record.topic_id = Uuid::Random();
    Change(record);
    return record.topic_id;
  }
  void Delete(const Uuid& id) {
    protocol::RemoveTopicRecord record;
    record.topic_id = id;
    Change(record);
  }
  void Change(const MetadataRecord& record) {
    const MetadataImagePtr before = fold_.Publish();
    ASSERT_TRUE(fold_.Apply(before->offset() + 1, record).has_value());
    names_.Follow(*before, *fold_.Publish());
  }

  MetadataFold fold_;
  engine::testing::ManualClock clock_;
  DeletedNames names_{clock_};
};

TEST_F(DeletedNamesTest, ADeletionIsToldOnce) {
  const Uuid first = Create("a");
  const Uuid second = Create("b");
  Create("c");
  EXPECT_THAT(names_.Take({"a", "b", "c"}), IsEmpty());
  Delete(first);
  Delete(second);
  EXPECT_THAT(names_.Take({"a", "c", "d"}), UnorderedElementsAre("a"));
  EXPECT_THAT(names_.Take({"a", "b"}), UnorderedElementsAre("b"));
  EXPECT_THAT(names_.Take({"a", "b"}), IsEmpty());
}

TEST_F(DeletedNamesTest, AnUndoReservesTheNameForAWhile) {
  const Uuid replaced = Create("a");
  Change(protocol::ConfigRecord{
      .resource_type = 2, .resource_name = "a", .name = "gneiss.remote.replacing", .value = "id"});
  Delete(replaced);
  Delete(Create("b"));
  std::vector<std::string> now{"a", "b"}, later = now;
  names_.RemoveReserved(now);
  EXPECT_THAT(now, UnorderedElementsAre("b"));
  clock_.Advance(60'000);
  names_.RemoveReserved(later);
  EXPECT_THAT(later, UnorderedElementsAre("a", "b"));
}

TEST_F(DeletedNamesTest, AfterAMomentNothingIsTold) {
  Delete(Create("a"));
  clock_.Advance(60'000);
  EXPECT_THAT(names_.Take({"a"}), IsEmpty());
}

}  // namespace
}  // namespace gneiss::server
