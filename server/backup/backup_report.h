// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <optional>
#include <ostream>
#include <string>
#include <vector>

#include "protocol/messages/gneiss/backup.h"

namespace gneiss::server {

struct BackupReportOptions {
  bool as_json = false;
  std::optional<std::int64_t> age_max_seconds{};
  std::vector<std::string> topics{};  // that were asked for, so they must have a backup
};

// Prints the result of `gneiss backup status`, `now` or `verify`, and returns the exit code: 0, or
// 2 if something is lost, failing, unknown or too old.
int PrintBackupReport(protocol::BackupResponse report, const BackupReportOptions& options,
                      std::ostream& out);

std::string DeletedTopicText(const protocol::BackupResponse::DeletedTopic& topic);
// "5-9", "none" or "unknown".
std::string OffsetRangeText(std::int64_t begin, std::int64_t end);

}  // namespace gneiss::server
