// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <filesystem>
#include <memory>
#include <utility>
#include <vector>

#include "protocol/base/result.h"

namespace gneiss::seed {

using Directories = std::vector<std::filesystem::path>;

// SeedMarker is the file SEEDING, which exists from before a new broker's first write until its
// seed is durable. No client has seen the data while it exists, so they may be discarded. The
// process that seeds holds a lock on it. Threads: one.
class SeedMarker {
 public:
  // REQUIRES: the directories have no data.
  static Result<std::unique_ptr<SeedMarker>> Create(const Directories& directories);
  // Discards what a process has left that was killed while it seeded.
  static Status DiscardUnfinished(const Directories& directories);
  // Fails if a directory has the marker.
  static Status CheckAbsent(const Directories& directories);

  // Discards the data unless committed. REQUIRES: the engine is destroyed.
  ~SeedMarker();
  SeedMarker(const SeedMarker&) = delete;
  SeedMarker& operator=(const SeedMarker&) = delete;

  Status Commit();

 private:
  SeedMarker(std::filesystem::path path, int file) : path_(std::move(path)), file_(file) {}

  static Result<std::unique_ptr<SeedMarker>> Lock(const std::filesystem::path& directory);
  Status Discard();

  const std::filesystem::path path_;
  const int file_;
  Directories uncommitted_;
};

}  // namespace gneiss::seed
