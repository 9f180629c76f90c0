// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <string>

#include "protocol/base/ids.h"
#include "protocol/base/uuid.h"

namespace gneiss::server {

enum class DeadLetterCause : std::uint8_t { kRejected, kDeliveryLimit };

// A dead letter takes the next form when the group's dead-letter topic refuses it.
enum class DeadLetterForm : std::uint8_t { kAsConfigured, kWithoutCopy, kInternal };

// Offsets of a share partition whose Archiving state is durable.
struct DeadLetterRange {
  std::string group;
  TopicPartition tp;
  Uuid topic_id;
  Offset first;
  Offset last;
  std::int16_t delivery_count = 0;
  DeadLetterCause cause = DeadLetterCause::kRejected;
  DeadLetterForm form = DeadLetterForm::kAsConfigured;
};

// DeadLetterWriter produces records to the dead-letter topics of share groups (KIP-1191), or to
// internal ones.
// Threads: any.
class DeadLetterWriter {
 public:
  using Done = std::move_only_function<void()>;

  virtual ~DeadLetterWriter() = default;

  // Retries until the dead letters are on all in-sync replicas.
  // Then `done` runs on the writer's thread, and the range may be archived.
  // The range is dropped without `done` when `owner` expires or the writer stops. Does not block.
  virtual void Write(DeadLetterRange range, std::weak_ptr<const void> owner, Done done) = 0;
};

}  // namespace gneiss::server
