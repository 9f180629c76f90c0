// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "protocol/base/clock.h"

namespace gneiss::server {

// Calls back at a moment; a new one replaces the one that was set.
class Alarm {
 public:
  virtual ~Alarm() = default;
  virtual void WakeAt(TimePoint time) = 0;  // must not call back before it returns
  virtual void Cancel() = 0;
};

}  // namespace gneiss::server
