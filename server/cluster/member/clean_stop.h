// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <filesystem>
#include <optional>
#include <span>

#include "engine/api/engine_stats.h"
#include "protocol/base/result.h"

namespace gneiss::server {

// The proof that a broker has lost nothing since it was last a member: with it the controllers
// leave it among the in-sync replicas and may elect it. Each log directory has a file of its own,
// written when everything else is on the disk, so that one that is missing or was brought back from
// a backup proves nothing.
//
// ON DISK: ".clean-stop", with the epoch of the registration as a decimal number in the first line,
// and the directory's engine::ListWriteAheadLogs, or nothing, behind it.

// When the stores are closed.
Status NoteCleanStop(std::span<const std::filesystem::path> log_dirs, std::int64_t broker_epoch);

// Takes the proof back, before the stores are opened. None: the last stop was not clean, or the
// stores are not as it has left them.
std::optional<std::int64_t> TakeCleanStop(std::span<const std::filesystem::path> log_dirs);

// What is left of the epoch that was `taken` now that the `stores` are open: none if one was
// damaged. Else the proof is there again, to be taken when the broker has registered: a start that
// is refused, or finds no controller, has lost nothing.
std::optional<std::int64_t> ConfirmCleanStop(std::span<const std::filesystem::path> log_dirs,
                                             std::optional<std::int64_t> taken,
                                             std::span<const engine::StoreStats> stores);

}  // namespace gneiss::server
