// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <boost/json/object.hpp>
#include <functional>

#include "server/admin/console/console_routes.h"
#include "server/admin/console/record_query.h"

namespace gneiss::server::console {

// One page of records, by ListOffsets and Fetch requests to the partitions' leaders.
Result<boost::json::object> ReadRecordPage(const ConsoleRequest& request, const TopicImage& topic,
                                           RecordQuery query);
// Likewise, for the query in the request's URL.
Result<boost::json::object> ReadTopicRecords(const ConsoleRequest& request,
                                             const TopicImage& topic);

// Repeats `read` for up to a second while it fails with kWouldBlock.
Result<boost::json::object> RetryKeyRead(const std::function<Result<boost::json::object>()>& read);

}  // namespace gneiss::server::console
