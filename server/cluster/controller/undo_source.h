// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "engine/api/bucket.h"

namespace gneiss::server {

// "ID.EPOCH"
std::string RemoteTopicIdText(const engine::RemoteTopicId& id);

// The value of gneiss.remote.source: "NAME:ID.EPOCH:KIND:END,END,...". ON DISK: never change.
std::string UndoSourceText(const engine::UndoSource& source);
std::optional<engine::UndoSource> ParseUndoSource(std::string_view text);

}  // namespace gneiss::server
