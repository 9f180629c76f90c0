// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <chrono>
#include <functional>
#include <memory>

#include "engine/database/database.h"
#include "engine/files/device_file.h"
#include "engine/segment/segment.h"

namespace gneiss::engine {

// DeviceCheck verifies the checksums of the blocks that hold a partition's offsets [from, to), as
// the device has them. It skips files that are deleted meanwhile.
// Errors: those of the callbacks, and kWouldBlock. Threads: one.
struct DeviceCheck {
  const Family& family;
  Offset from;
  Offset to;
  // For each damaged block of a segment, and the first of an SST. An error ends the check.
  std::function<Status(Offset, const Error&)> on_damage;
  DeviceFile::Pace pace = [](std::size_t) { return Status(); };
  // An open segment that had an append within this time is skipped.
  std::chrono::milliseconds idle_min{};

  Status Run() const;
  Status RunOn(const Segment& segment) const;
  Status RunOn(const TableList::Table& table) const;
};

}  // namespace gneiss::engine
