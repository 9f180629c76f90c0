// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "server/tools/reassignment_calls.h"

namespace gneiss::tools {

// The JSON files of kafka-reassign-partitions. The readers throw Failure.

struct ReassignmentFile {
  ReplicaAssignment replicas;
  LogDirAssignment log_dirs;               // without those that say "any"
  std::vector<TopicPartition> partitions;  // as listed, with duplicates

  std::vector<std::string> Topics() const;
};

ReassignmentFile ReadReassignmentFile(std::string_view text);
// Throws for empty lists and duplicates, which --verify and --cancel accept.
void CheckExecutable(const ReassignmentFile& file);
std::string FormatReassignmentFile(const ReplicaAssignment& replicas,
                                   const LogDirAssignment& log_dirs);

std::vector<std::string> ReadTopicsToMove(std::string_view text);

}  // namespace gneiss::tools
