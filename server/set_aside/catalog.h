// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <filesystem>
#include <span>
#include <string>
#include <vector>
#include "engine/api/set_aside.h"

namespace gneiss::server {

// Listing, selecting and purging set-aside entries, with or without a running broker. Texts are for
// the operator. Threads: any; may block.

using SetAsideEntries = std::vector<engine::SetAsideEntry>;

Result<SetAsideEntries> ListEntries(std::span<const std::filesystem::path> log_dirs);

// Each name is an entry's id, or a topic, which stands for all of its entries. kNotFound if one
// matches nothing.
Result<SetAsideEntries> SelectEntries(const SetAsideEntries& all,
                                      std::span<const std::string> names);

std::string EntryTable(const SetAsideEntries& entries);

// Returns a line for each.
Result<std::string> PurgeEntries(const SetAsideEntries& entries);

}  // namespace gneiss::server
