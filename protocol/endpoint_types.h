// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>

namespace gneiss::protocol {

// Not Kafka's: with this endpoint type, DescribeCluster lists the ids of the brokers that no
// partition depends on. Kafka, and Gneiss before 0.5.0, respond with UNSUPPORTED_ENDPOINT_TYPE.
inline constexpr std::int8_t kRemovableBrokerEndpoints = 100;

}  // namespace gneiss::protocol
