// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <boost/json/object.hpp>

#include "server/admin/console/console_routes.h"

namespace gneiss::server::console {

// The newest committed record with the key in the request's path. All partitions' leaders are
// asked, so the producer's partitioner does not matter. kNotFound also for a tombstone.
Result<boost::json::object> LookUpKey(const ConsoleRequest& request, const TopicImage& topic);

}  // namespace gneiss::server::console
