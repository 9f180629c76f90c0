// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <atomic>
#include <filesystem>
#include <memory>
#include <semaphore>
#include <string>
#include <vector>

#include "engine/segment/journal_file.h"
#include "engine/testing/damage.h"
#include "engine/testing/segmented_fixture.h"

namespace gneiss::engine::testing {

// A segmented partition that fsyncs each batch.
class JournalFixture : public SegmentedFixture {
 protected:
  JournalFixture() {
    config_.flush_messages = 1;
    Reopen();
  }

  // Each in a write of its own. The first of a segment is not journaled.
  void Write(int count, char filler = 'v') {
    for (int i = 0; i < count; ++i) Append({written_.emplace_back(700, filler)});
  }
  std::filesystem::path JournalDir() const { return dir_ / kJournalDirectory; }
  std::vector<std::filesystem::path> Journals() const { return ListJournal(JournalDir()).value(); }
  std::filesystem::path SegmentPath() const { return FilesWith(SegmentsDir(), ".open").at(0); }
  void CutPower() {
    disk().CutPower();
    Abandon();
    disk().DropUnsynced();
  }

  // Holds the next fsync of such a file.
  struct HeldSync {
    std::atomic<int> syncs = 0;
    std::binary_semaphore has_begun{0}, may_end{0};
  };
  std::shared_ptr<HeldSync> HoldNextSync(On files = On::kJournal) {
    auto held = std::make_shared<HeldSync>();
    disk().BeforeSync(files, [held] {
      if (held->syncs++ > 0) return;
      held->has_begun.release();
      held->may_end.acquire();
    });
    return held;
  }

  Values written_;
};

}  // namespace gneiss::engine::testing
