// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string>

namespace gneiss::embed {

// The outcome of a call. Output parameters are set only if it is ok().
struct [[nodiscard]] Status {
  enum class Code {
    kOk,
    kInvalidArgument,  // a setting, a name or a record is not allowed
    kNotFound,         // no such topic or partition
    kAlreadyExists,    // the topic; from Open: the directory is in use
    kOutOfRange,       // an offset outside the log
    kCorrupt,
    kTryAgain,  // the disk or the write queue is full
    kStorage,   // an I/O error, or an offline partition
    kClosed,
  };

  bool ok() const { return code == Code::kOk; }

  Code code = Code::kOk;
  std::string message{};
};

}  // namespace gneiss::embed
