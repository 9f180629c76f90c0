// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <filesystem>
#include <optional>
#include <string>

#include "protocol/base/result.h"
#include "protocol/base/uuid.h"

// The file MEMBERSHIP in each log directory of a cluster's broker, which does what Kafka's
// meta.properties does. A snapshot leaves it out, and so gets directory ids of its own.
namespace gneiss::engine {

struct Membership {
  Uuid directory_id{};  // by which the controllers know the directory
  // Both are empty until the controllers have accepted the broker.
  std::string cluster_id{};
  std::string node_id{};
  bool operator==(const Membership&) const = default;
};

// Nothing: there is no such file. Errors: kStorage, kCorrupt.
Result<std::optional<Membership>> ReadMembership(const std::filesystem::path& log_dir);
// Atomic and durable. Errors: kStorage.
Status WriteMembership(const std::filesystem::path& log_dir, const Membership& membership);
Status RemoveMembership(const std::filesystem::path& log_dir);

// Whether the directory names a cluster and a node as its owner.
bool HasOwner(const std::filesystem::path& log_dir);
// Whether the directory holds the metadata store.
bool HasMetadataStore(const std::filesystem::path& log_dir);
// Whether the directory was made as a snapshot.
bool IsSnapshot(const std::filesystem::path& log_dir);

}  // namespace gneiss::engine
