// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "server/registry/store/state.h"
#include "server/seed/format/seed.h"

namespace gneiss::tools {

// Replaces the key and the value by JSON where seeding turns that into the same bytes again.
void DecodeForExport(const registry::State& state, seed::Record& record);

}  // namespace gneiss::tools
