// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <memory>
#include <string>

#include "server/seed/format/document.h"
#include "server/seed/format/seed.h"

namespace gneiss::seed {

// Adds the topics, schemas, records and offsets of one document to `seed`.
Status AddEntries(const Node& document, std::shared_ptr<const std::string> file, Seed& seed);

}  // namespace gneiss::seed
