// SPDX-License-Identifier: Apache-2.0
#include "server/commands/bucket_command.h"

#include <algorithm>
#include <utility>

#include "server/backup/backup_responses.h"
#include "server/remote/catalog_metadata.h"
#include "server/remote/store_settings.h"

namespace gneiss::server {

Result<int> InspectBucket(const BrokerConfig& config, const BucketArguments& arguments,
                          std::ostream& out) {
  using enum engine::CheckDepth;
  const std::string verb = arguments.words.size() == 1 ? arguments.words.front() : "";
  if (verb != "status" && verb != "verify")
    return Fail(Errc::kInvalidArgument,
                "with a broker's settings, backup takes status or verify; the other commands need "
                "--bootstrap-server");
  GNEISS_RETURN_IF_ERROR(remote::CheckBucketSettings(config));
  const std::string url = remote::StaticSetting(config.static_values, "gneiss.remote.url");
  GNEISS_ASSIGN_OR_RETURN(auto store, remote::MakeStore(url, config.static_values));
  GNEISS_ASSIGN_OR_RETURN(const auto bucket, engine::BucketRestore::Open(std::move(store), url,
                                                                         std::chrono::minutes(1)));
  const std::vector<std::string>& wanted = arguments.report.topics;
  std::vector<engine::PartitionBackup> partitions;
  for (const auto& [id, topic] : bucket.catalog().content.topics) {
    if (!topic.is_live || (!wanted.empty() && std::ranges::count(wanted, topic.name) == 0))
      continue;
    GNEISS_ASSIGN_OR_RETURN(auto more, remote::PartitionsOf(id, topic));
    std::ranges::move(more, std::back_inserter(partitions));
  }
  bucket.Inspect(partitions, arguments.reads_data ? kAllBytes
                             : verb == "verify"   ? kTails
                                                  : kListing);
  protocol::BackupResponse report;
  if (bucket.has_lost_catalog())
    report.problems.emplace_back("the catalog is lost, and only its copy is left");
  AddPartitions(partitions, report);
  AddDeletedTopics(bucket.catalog(), report);
  return PrintBackupReport(std::move(report), arguments.report, out);
}

}  // namespace gneiss::server
