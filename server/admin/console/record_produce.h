// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <boost/json/object.hpp>

#include "server/admin/console/console_routes.h"

namespace gneiss::server::console {

// Produces the record in the request's body with acks=all, without retries.
Result<boost::json::object> ProduceTopicRecord(const ConsoleRequest& request,
                                               const TopicImage& topic);

}  // namespace gneiss::server::console
