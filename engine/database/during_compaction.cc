// SPDX-License-Identifier: Apache-2.0
#include "engine/database/during_compaction.h"

#include <optional>
#include <utility>

namespace gneiss::engine {
namespace {

// CompactFiles runs on its caller's thread.
thread_local const std::function<void()>* compaction_step = nullptr;

class CompactionStepListener final : public rocksdb::EventListener {
 public:
  void OnSubcompactionBegin(const rocksdb::SubcompactionJobInfo&) override {
    if (const auto* const step = std::exchange(compaction_step, nullptr)) (*step)();
  }
};

}  // namespace

rocksdb::Status DuringCompactionOf(const Family& family, const std::string& table,
                                   const std::function<rocksdb::Status()>& step) {
  std::optional<rocksdb::Status> done;
  const std::function<void()> run = [&] { done = step(); };
  compaction_step = &run;
  const rocksdb::Status compacted =
      family.db().CompactFiles(rocksdb::CompactionOptions(), family.handle(), {table},
                               family.db().NumberLevels(family.handle()) - 1);
  compaction_step = nullptr;
  if (done) return *done;
  return compacted.ok() ? rocksdb::Status::TryAgain(table, "was compacted") : compacted;
}

std::shared_ptr<rocksdb::EventListener> NewCompactionStepListener() {
  return std::make_shared<CompactionStepListener>();
}

}  // namespace gneiss::engine
