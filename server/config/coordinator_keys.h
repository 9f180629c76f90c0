// SPDX-License-Identifier: Apache-2.0
#pragma once

namespace gneiss::server {

// Our static broker setting for the memory of groups, transactional ids and share partitions.
inline constexpr const char* kCoordinatorMemoryKey = "gneiss.coordinator.memory.max.bytes";

}  // namespace gneiss::server
