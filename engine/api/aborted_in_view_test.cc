// SPDX-License-Identifier: Apache-2.0
#include "engine/api/aborted_in_view.h"

#include <gtest/gtest.h>

#include <map>
#include <random>
#include <set>
#include <string>
#include <vector>

#include "engine/testing/log_fixture.h"
#include "protocol/records/aborted_filter.h"
#include "protocol/records/batch_builder.h"

namespace gneiss::engine {
namespace {

// A log of three producers' transactions from which any batch may be gone, or emptied. The views
// bring their own aborted transactions, as those of tiered storage do.
class AbortedInViewTest : public testing::LogFixture {
 protected:
  static constexpr int kBatches = 40;

  void Generate(std::mt19937& random) {
    batches_.clear();
    aborted_.clear();
    committed_.clear();
    std::map<ProducerId, std::vector<Offset>> open;
    for (Offset at(0); at < Offset(kBatches) || !open.empty(); ++at) {
      const bool must_end = at >= Offset(kBatches);
      const ProducerId id = must_end ? open.begin()->first : ProducerId(random() % 3);
      const bool is_marker = must_end || (open.contains(id) && random() % 2 == 0);
      Store(at, id, is_marker, random() % 4);
      if (!is_marker) {
        open[id].push_back(at);
        continue;
      }
      const std::vector<Offset> offsets = std::move(open.extract(id).mapped());
      if (random() % 2 == 0) {
        aborted_.push_back({id, offsets.front(), at});
      } else {
        committed_.insert(offsets.begin(), offsets.end());
      }
    }
    std::erase_if(committed_, [this](Offset at) {
      return !batches_.contains(at) || HeaderOf(batches_.at(at)).record_count == 0;
    });
  }

  // What a consumer returns that fetches up to `count` batches at a time.
  std::set<Offset> Consume(std::size_t count) const {
    std::set<Offset> seen;
    for (Offset position(0); batches_.lower_bound(position) != batches_.end();) {
      ReadView view = ViewAt(position, count);
      records::AbortedFilter filter(AbortedInView(*log_, position, view).value());
      std::size_t bytes = 0;
      for (const SharedBytes& batch : view.batches) {
        const records::BatchHeader header = HeaderOf(batch);
        position = header.next_offset();
        bytes += batch.size();
        if (header.record_count == 0) continue;
        if (!filter.IsAborted(header) && !header.is_control()) seen.insert(header.base_offset);
      }
      EXPECT_EQ(view.bytes, bytes);
      if (view.batches.empty()) break;
    }
    return seen;
  }

  std::set<Offset> committed_;

 private:
  static records::BatchHeader HeaderOf(const SharedBytes& batch) {
    return records::BatchHeader::Parse(batch.view()).value();
  }

  // Fate 0 is that it is gone, and 1 that it is emptied.
  void Store(Offset at, ProducerId id, bool is_marker, std::size_t fate) {
    if (fate == 0) return;
    records::BatchBuilder builder({.base_offset = at,
                                   .producer_id = id,
                                   .producer_epoch = 0,
                                   .is_transactional = true,
                                   .is_control = is_marker});
    builder.Add("key", "value", 1000);
    SharedBytes batch = SharedBytes::Own(builder.Build().value());
    batches_[at] = fate > 1 ? batch : SharedBytes::Own(records::BuildEmptiedBatch(HeaderOf(batch)));
  }

  ReadView ViewAt(Offset from, std::size_t count) const {
    ReadView view;
    for (auto at = batches_.lower_bound(from); at != batches_.end() && count > 0; ++at, --count) {
      view.batches.push_back(at->second);
      view.bytes += at->second.size();
    }
    const Offset end = HeaderOf(view.batches.back()).next_offset();
    std::erase_if(view.aborted.emplace(aborted_), [&](const AbortedTransaction& txn) {
      return txn.last_offset < from || txn.first_offset >= end;
    });
    return view;
  }

  std::map<Offset, SharedBytes> batches_;
  std::vector<AbortedTransaction> aborted_;
};

TEST_F(AbortedInViewTest, AConsumerGetsExactlyTheCommittedRecordsWhicheverMarkersAreGone) {
  for (unsigned seed = 0; seed < 200; ++seed) {
    std::mt19937 random(seed);
    Generate(random);
    for (const std::size_t count : {1U, 3U, 100U})
      ASSERT_EQ(Consume(count), committed_) << "seed " << seed << ", " << count << " batches";
  }
}

TEST_F(AbortedInViewTest, APageThatReadsAsZerosIsAnError) {
  ReadView view;
  view.batches.push_back(SharedBytes::Own(std::string(100, '\0')));
  EXPECT_FALSE(AbortedInView(*log_, Offset(0), view).has_value());
}

TEST(WereRecordsRemovedTest, OnlyABoundThatMovesAboveTheReadCounts) {
  const LogOffsets before{Offset(0), Offset(9), Offset(9), Offset(9)};
  for (const auto bound :
       {&LogOffsets::log_start, &LogOffsets::local_start, &LogOffsets::clean_end}) {
    LogOffsets after = before;
    after.*bound = Offset(5);
    EXPECT_TRUE(WereRecordsRemoved(Offset(4), before, after));
    EXPECT_FALSE(WereRecordsRemoved(Offset(5), before, after));
    EXPECT_FALSE(WereRecordsRemoved(Offset(4), after, after));
  }
}

}  // namespace
}  // namespace gneiss::engine
