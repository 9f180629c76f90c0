// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>

#include "protocol/records/batch_builder.h"
#include "server/tools/client_config.h"

namespace gneiss::tools::producer {

using Milliseconds = std::chrono::milliseconds;

// The settings that the producer reads while it runs.
struct ProducerConfig {
  explicit ProducerConfig(const ClientConfig& config);  // throws Failure

  // The exponential backoff after this many failures in a row.
  Milliseconds Backoff(std::int64_t failures) const;
  void Warn(const std::string& message) const;

  std::string client_id;
  std::optional<std::string> transactional_id;
  std::int16_t acks;
  bool idempotent;
  std::int32_t retries;
  std::size_t max_in_flight;
  std::size_t batch_size;
  std::size_t max_request_size;
  std::size_t buffer_memory;
  Milliseconds linger;
  Milliseconds max_block;
  Milliseconds request_timeout;
  Milliseconds delivery_timeout;
  Milliseconds retry_backoff;
  Milliseconds retry_backoff_max;
  Milliseconds metadata_max_age;
  records::BatchOptions batch_options;
};

}  // namespace gneiss::tools::producer
