// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstddef>
#include <cstdint>

#include "engine/api/partition_log.h"
#include "server/base/response_memory.h"

namespace gneiss::server {

// For ReadLimits::memory_max. A null account, here and below, has no limit.
inline std::size_t AllowanceOf(const ResponseAccount* account) {
  return account != nullptr ? account->Allowance() : SIZE_MAX;
}

// Charges a view of `log` for as long as it or its fragments live. False: it was shortened to the
// account's allowance. With `needs_batch` it is then empty only if the account must wait.
bool ChargeView(ResponseAccount* account, const engine::PartitionLog& log, bool needs_batch,
                engine::ReadView& view);

}  // namespace gneiss::server
