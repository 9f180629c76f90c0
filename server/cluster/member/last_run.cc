// SPDX-License-Identifier: Apache-2.0
#include "server/cluster/member/last_run.h"

#include <fstream>
#include <string>

#include <glog/logging.h>
#include <sys/stat.h>

#include "server/cluster/controller/node_properties.h"

namespace gneiss::server {
namespace {

// Empty: the system does not report all of it.
std::string DescribeRun(const BrokerConfig& config, const Uuid& incarnation) {
  std::string boot_id;
  std::ifstream("/proc/sys/kernel/random/boot_id") >> boot_id;
  if (boot_id.empty()) return "";
  std::string run = incarnation.ToString() + "," + boot_id;
  for (const auto& directory : config.log_dirs) {
    struct stat status{};
    if (::stat(directory.c_str(), &status) != 0) return "";
    run += "," + std::to_string(status.st_dev) + ":" + std::to_string(status.st_ino);
  }
  return run;
}

}  // namespace

void RecordRun(engine::MetadataLog& log, const BrokerConfig& config, const Uuid& incarnation) {
  const Status written = log.SetProperty(kLastRunProperty, DescribeRun(config, incarnation));
  LOG_IF(WARNING, !written) << "a restart after a crash will wait for broker.session.timeout.ms"
                            << " error=" << written.error().detail;
}

bool IsProvablyDead(engine::MetadataLog& log, const BrokerConfig& config, const Uuid& incarnation) {
  const Result<std::string> recorded = log.GetProperty(kLastRunProperty);
  return recorded && !recorded->empty() && *recorded == DescribeRun(config, incarnation);
}

}  // namespace gneiss::server
