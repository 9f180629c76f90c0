// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <span>
#include <string>

#include "engine/api/bucket.h"
#include "protocol/error_codes.h"
#include "protocol/messages/gneiss/backup.h"

namespace gneiss::server {

protocol::BackupResponse BackupError(protocol::ErrorCode code, std::string message);
void AddPartitions(std::span<const engine::PartitionBackup> backups,
                   protocol::BackupResponse& response);
void AddDeletedTopics(const engine::Catalog& catalog, protocol::BackupResponse& response);

}  // namespace gneiss::server
