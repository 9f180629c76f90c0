// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <vector>

#include <boost/asio/awaitable.hpp>

#include "server/handlers/produce_batch.h"
#include "server/handlers/produce_upstream.h"
#include "server/net/dispatch/request_context.h"

// confluent.key.schema.validation and confluent.value.schema.validation.
namespace gneiss::server {

inline bool NeedsSchemaIds(const ProduceBatch& batch) {
  const auto& config = *batch.partition->config;
  return (config.key_schema.enabled || config.value_schema.enabled) && !IsPassedThrough(batch);
}

// Sets `validated` to a failure in each batch that has a key or value whose schema id is not a
// version of its subject. REQUIRES: all batches have passed ValidateForAppend.
boost::asio::awaitable<void> ValidateSchemaIds(RequestContext& ctx,
                                               std::vector<ProduceBatch>& batches);

}  // namespace gneiss::server
