// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <ostream>
#include <string>
#include <vector>

#include "server/backup/backup_report.h"
#include "server/config/broker_config.h"

namespace gneiss::server {

struct BucketArguments {
  std::vector<std::string> words{};
  bool reads_data = false;
  BackupReportOptions report{};
};

// `gneiss backup status|verify --config=FILE`: reads the bucket of these settings, without a
// broker. Returns the exit code.
Result<int> InspectBucket(const BrokerConfig& config, const BucketArguments& arguments,
                          std::ostream& out);

}  // namespace gneiss::server
