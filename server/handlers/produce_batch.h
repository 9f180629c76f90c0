// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstddef>
#include <memory>
#include <optional>

#include "engine/api/key_index.h"
#include "engine/api/partition_log.h"
#include "protocol/base/shared_bytes.h"
#include "protocol/messages/produce.h"
#include "protocol/records/validate.h"
#include "server/base/error_mapping.h"
#include "server/replica/partitions/partition_table.h"

namespace gneiss::server {

using ProduceAnswer = protocol::ProduceResponse::PartitionProduceResponse;

// What a Produce request has for one partition, on its way into the log.
struct ProduceBatch {
  PartitionPtr partition;
  SharedBytes records;
  ProduceAnswer* answer = nullptr;  // in the response under way
  std::optional<records::ValidationResult> validated{};
  engine::AppendTerms terms{};
  std::size_t bytes = 0;                         // of the records, which the log has by then
  std::unique_ptr<engine::PreparedKeys> keys{};  // until it is appended
  bool has_ineffective_header = false;
};

inline void Refuse(ErrorCode error, ProduceAnswer& answer) {
  answer.error_code = ToWire(error);
  answer.base_offset = -1;
}

}  // namespace gneiss::server
