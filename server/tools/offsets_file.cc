// SPDX-License-Identifier: Apache-2.0
#include "server/tools/offsets_file.h"

#include <string>
#include <vector>

#include "server/tools/failure.h"
#include "server/tools/json_file.h"
#include "server/tools/text.h"

namespace gneiss::tools {

std::map<TopicPartition, std::int64_t> ReadOffsetsFile(std::string_view text) {
  const boost::json::value file = ParseVersionedJson(text);
  const boost::json::value* const partitions = FindField(file, "partitions");
  if (partitions == nullptr || !partitions->is_array()) {
    throw OperationFailed("Missing partitions field");
  }
  std::map<TopicPartition, std::int64_t> offsets;
  std::vector<std::string> duplicates;
  for (const boost::json::value& entry : partitions->get_array()) {
    const TopicPartition partition = JsonPartition(entry);
    const std::int64_t offset = JsonLong(FindField(entry, "offset"), "offset");
    if (!offsets.emplace(partition, offset).second) duplicates.push_back(partition.ToString());
  }
  if (!duplicates.empty()) {
    throw CommandFailed("Offset json file contains duplicate topic partitions: " +
                        Join(duplicates, ","));
  }
  return offsets;
}

}  // namespace gneiss::tools
