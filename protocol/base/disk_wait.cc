// SPDX-License-Identifier: Apache-2.0
#include "protocol/base/disk_wait.h"

#include <utility>

namespace gneiss {
namespace {

thread_local DiskWait::Observer* disk_observer = nullptr;
thread_local int disk_wait_depth = 0;

}  // namespace

DiskWait::Observation::Observation(Observer& observer)
    : previous_(std::exchange(disk_observer, &observer)) {}

DiskWait::Observation::~Observation() { disk_observer = previous_; }

DiskWait::DiskWait() {
  if (disk_observer != nullptr && disk_wait_depth++ == 0) disk_observer->OnBegin();
}

DiskWait::~DiskWait() {
  if (disk_observer != nullptr && --disk_wait_depth == 0) disk_observer->OnEnd();
}

void DiskWait::NoteProgress() {
  if (disk_wait_depth > 0) disk_observer->OnProgress();
}

}  // namespace gneiss
