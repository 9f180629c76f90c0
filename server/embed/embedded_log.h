// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <memory>

#include "gneiss/log.h"
#include "server/embed/storage.h"

namespace gneiss::server {

// The log is bound to the topic's id: it does not follow a topic that is deleted and created again.
std::unique_ptr<embed::Log> NewEmbeddedLog(std::shared_ptr<EmbeddedStorage> storage,
                                           const Partition& partition);

}  // namespace gneiss::server
