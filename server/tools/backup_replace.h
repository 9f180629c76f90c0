// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "server/tools/backup_calls.h"

// What an undo does about the clients that have gone on running since the deletion. All functions
// throw Failure.
namespace gneiss::tools {

// Makes the producers of a topic wait, and deletes it once the bucket has all that they have
// committed. Returns its id.
std::string DeleteNewerTopic(Cluster& cluster, BackupCalls& calls, const std::string& name);

using KeyHash = std::uint32_t (*)(std::string_view key);
// The hash of the known partitioner that puts each key into its partition; null if there is none.
KeyHash FindKeyHash(std::span<const std::pair<std::string, std::size_t>> keys,
                    std::size_t partitions);

// Appends the committed records of `from` to `to`, each to the partition that its producer would
// have chosen. Returns how many.
std::size_t AppendTopic(Cluster& cluster, const std::string& from, const std::string& to);

// Removes the members of a consumer group that have partitions of `topic`, so that they join again
// and read the committed offsets.
void RejoinReaders(Cluster& cluster, const std::string& group, const std::string& topic);
// Deletes the offsets that the group has for `topic`, if need be with all its members.
void ForgetPositions(Cluster& cluster, const std::string& group, const std::string& topic);

}  // namespace gneiss::tools
