// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <filesystem>
#include <utility>
#include <vector>

#include "engine/database/log_check.h"
#include "engine/repair/repair.h"

namespace gneiss::engine {

// MetadataSalvage is to the metadata store what StoreSalvage is to the others. It can replace the
// MANIFEST without loss, and leave out the damaged part of a WAL file. Threads: one at a time.
class MetadataSalvage {
 public:
  MetadataSalvage(std::filesystem::path source, std::filesystem::path target)
      : source_(std::move(source)), target_(std::move(target)) {}

  // Reads every file. True if one is damaged.
  Result<bool> Check();
  // REQUIRES: Check has found damage.
  std::string DamageText() const;
  static bool IsUnreadable() { return false; }
  // Errors: kCorrupt, as a sentence for an operator, if the metadata log would have a gap.
  Status Build(RepairReport& report, bool accepts_loss) const;

 private:
  Status Copy() const;
  Status Verify() const;

  const std::filesystem::path source_, target_;
  LogCheck logs_;
  std::vector<std::filesystem::path> tables_;
  std::vector<DamagedFile> damaged_;  // the worst first
  bool lacks_table_ = false;
};

}  // namespace gneiss::engine
