// SPDX-License-Identifier: Apache-2.0
// kafka-delete-records

#include <iostream>

#include "server/tools/files.h"
#include "server/tools/offsets_file.h"
#include "server/tools/tools.h"
#include "server/tools/topic_calls.h"

namespace gneiss::tools {
namespace {

constexpr std::string_view kAboutDeleteRecords =
    "This tool helps to delete records of the given partitions down to the specified offset.";

constexpr OptionSpec kDeleteRecordsOptions[] = {
    {"bootstrap-server", Takes::kValue, "host:port,...", "The bootstrap brokers. Required."},
    {"command-config", Takes::kValue, "file", "A properties file with settings of the client."},
    {"offset-json-file", Takes::kValue, "file",
     "What to delete: {\"version\":1, \"partitions\":[{\"topic\":\"foo\", \"partition\":1, "
     "\"offset\":1}]}; the records before the offset go, all for -1. Required."},
};

}  // namespace

int RunDeleteRecords(const Arguments& arguments) {
  const Options options(kDeleteRecordsOptions, arguments, Options::OnMistake::kThrow);
  options.AnswerHelpAndVersion(kAboutDeleteRecords);
  options.Require({"bootstrap-server", "offset-json-file"});
  Cluster cluster(options.Get("bootstrap-server"), ReadSettings(options.Find("command-config")));
  const auto offsets = ReadOffsetsFile(ReadFile(options.Get("offset-json-file")));
  std::cout << "Executing records delete operation\n";
  const PerPartition<std::int64_t> results = DeleteRecords(cluster, offsets);
  std::cout << "Records delete operation completed:\n";
  for (const auto& [partition, result] : results) {
    std::cout << "partition: " << partition.ToString() << "\t";
    if (const Failure* failure = std::get_if<Failure>(&result)) {
      std::cout << "error: " << failure->ToString() << "\n";
    } else {
      std::cout << "low_watermark: " << std::get<std::int64_t>(result) << "\n";
    }
  }
  return AnyFailed(results) ? 1 : 0;
}

}  // namespace gneiss::tools
