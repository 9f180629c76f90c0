// SPDX-License-Identifier: Apache-2.0
#include "server/base/read_file.h"

#include <fstream>
#include <sstream>

namespace gneiss::server {

Result<std::string> ReadFileBytes(const std::string& path) {
  std::ifstream file(path, std::ios::binary);
  std::ostringstream content;
  if (!file || !(content << file.rdbuf())) {
    // An empty file puts no character in, which counts as a failure too.
    if (file.is_open() && file.peek() == std::ifstream::traits_type::eof()) return "";
    return Fail(Errc::kNotFound, path);
  }
  return content.str();
}

}  // namespace gneiss::server
