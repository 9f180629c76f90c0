// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string>
#include <vector>

#include "protocol/base/ids.h"
#include "protocol/base/mutex.h"
#include "protocol/base/result.h"

namespace gneiss::engine {

// ReadFailures tells the operator once of each part of a log that cannot be read, and not again
// with each fetch that comes to it. Threads: any.
class ReadFailures {
 public:
  // Reading ended before `offset`; kNoOffset where no offset was asked for. The error names file
  // and block. Passes over what says nothing about the disk.
  void Report(const TopicPartition& tp, Offset offset, const Error& error) EXCLUDES(mutex_);

  // Where reads have failed.
  std::vector<Offset> offsets() const EXCLUDES(mutex_);
  void Forget(Offset offset) EXCLUDES(mutex_);

 private:
  struct Failure {
    Offset offset;
    std::string detail;
  };

  bool IsNew(Offset offset, const std::string& detail) EXCLUDES(mutex_);

  mutable Mutex mutex_;
  std::vector<Failure> known_ GUARDED_BY(mutex_);  // oldest first
};

}  // namespace gneiss::engine
