// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstddef>
#include <optional>
#include <span>

#include "protocol/base/ids.h"
#include "protocol/base/result.h"
#include "server/config/broker_config.h"
#include "server/metadata/metadata_fold.h"

namespace gneiss::server {

// What was read out of some batches of the metadata log.
struct ReadBatches {
  std::size_t bytes = 0;         // of whole batches; what lies behind them was not looked at
  std::optional<Offset> next{};  // behind the last record; none: there was no batch
  LeaderEpoch epoch{0};          // of the last batch
};

// Applies the records of all whole batches that end below `end`, which controllers have sent, to
// `fold`. Records of a snapshot have no offsets of their own: each counts as being at `all_at`.
// `broker`: as for IgnoreInvalidConfig.
// Errors: kUnsupportedVersion for what only a newer build can read, kCorrupt; both are sentences.
Result<ReadBatches> ApplyBatches(std::span<const std::byte> bytes, Offset end, MetadataFold& fold,
                                 const BrokerConfig* broker,
                                 std::optional<Offset> all_at = std::nullopt);

}  // namespace gneiss::server
