// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string>
#include <string_view>

namespace gneiss::server {

// A page in Prometheus' text format without the series that name a topic, a group, a transaction or
// a client. A gauge is added that counts them, so that their absence does not look like health.
// Threads: any.
std::string WithoutNamedSeries(std::string_view page);

}  // namespace gneiss::server
