// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <optional>
#include <string>

namespace gneiss::tools {

// InputLines gives the lines of a file descriptor as Java does: they end with \n, \r or \r\n, and
// the last one may lack its end. A stop signal is the end of all lines.
class InputLines {
 public:
  explicit InputLines(int fd) : fd_(fd) {}

  // Nothing: there are no more. Throws Failure for a line of more than 256 MiB.
  std::optional<std::string> Next();

 private:
  bool Fill();  // false at the end

  const int fd_;
  std::string buffer_;
  std::size_t at_ = 0;
  bool after_return_ = false;  // a \n that comes next belongs to the \r before it
};

}  // namespace gneiss::tools
