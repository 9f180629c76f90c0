// SPDX-License-Identifier: Apache-2.0
#include "server/tools/files.h"

#include <poll.h>
#include <unistd.h>

#include "server/base/read_file.h"
#include "server/tools/failure.h"

namespace gneiss::tools {

std::string ReadFile(const std::string& path) { return ValueOrThrow(server::ReadFileBytes(path)); }

bool IsOutputClosed() {
  pollfd out{STDOUT_FILENO, 0, 0};
  return ::poll(&out, 1, 0) > 0 && (out.revents & POLLERR) != 0;
}

}  // namespace gneiss::tools
