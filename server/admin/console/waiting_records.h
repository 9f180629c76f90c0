// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <boost/json/object.hpp>

#include "server/admin/console/console_routes.h"
#include "server/metadata/metadata_image.h"

namespace gneiss::server::console {

// GET /topics/T/timers
Result<boost::json::object> ReadTopicTimers(const ConsoleRequest& request, const TopicImage& topic);
// GET /topics/T/blocked
Result<boost::json::object> ReadBlockedKeys(const ConsoleRequest& request, const TopicImage& topic);

}  // namespace gneiss::server::console
