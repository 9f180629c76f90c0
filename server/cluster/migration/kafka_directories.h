// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <filesystem>
#include <span>

#include "protocol/base/result.h"
#include "server/cluster/migration/source_log.h"

// The metadata directories of stopped Apache Kafka controllers. Errors are sentences for an
// operator.
namespace gneiss::server {

using KafkaDirectories = std::span<const std::filesystem::path>;

// The log that would win an election, and therefore has every committed record. Fails unless the
// directories are those of a majority of the voters.
Result<SourceLog> ReadKafkaQuorum(KafkaDirectories directories);

// ON DISK: a last line in meta.properties, "version=migrating-to-gneiss" or
// "version=migrated-to-gneiss". Kafka neither starts on such a directory nor formats it.
enum class MigrationMark : std::uint8_t {
  kNone,
  kMigrating,  // no Gneiss quorum has run on this metadata yet, so the import can be repeated
  kMigrated,
};

Result<MigrationMark> ReadMigrationMark(const std::filesystem::path& directory);
Status WriteMigrationMark(const std::filesystem::path& directory, MigrationMark mark);

}  // namespace gneiss::server
