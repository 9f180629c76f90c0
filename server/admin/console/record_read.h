// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <boost/json/object.hpp>

#include "server/admin/console/console_routes.h"
#include "server/admin/console/record_query.h"

namespace gneiss::server::console {

// One page of records, by ListOffsets and Fetch requests to the partitions' leaders.
Result<boost::json::object> ReadRecordPage(const ConsoleRequest& request, const TopicImage& topic,
                                           RecordQuery query);
// Likewise, for the query in the request's URL.
Result<boost::json::object> ReadTopicRecords(const ConsoleRequest& request,
                                             const TopicImage& topic);

}  // namespace gneiss::server::console
