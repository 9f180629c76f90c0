// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <memory>
#include <optional>
#include <string>

#include "engine/database/database.h"
#include "engine/format/damage_format.h"
#include "engine/format/format.h"
#include "protocol/base/ids.h"
#include "protocol/base/result.h"

// A hole: damage has taken records out of a log, and later ones are there. Offsets and epochs do
// not show it, so a follower would be taken for in sync. Hence it is a fact of the partition.
namespace gneiss::engine {

// Records are missing from `first_lost` on. Durable when it returns; of several the first counts.
Status NoteHole(const Family& state, const format::PartitionRef& ref, Offset first_lost);

Result<std::optional<format::DamageNote>> ReadDamageNote(const Family& state,
                                                         const std::string& family_name);
// Merges `note` into the stored one; kAccepted overrides its cause.
Status AddDamageNote(const Family& state, const std::string& family_name, format::DamageNote note,
                     bool sync = true);

}  // namespace gneiss::engine
