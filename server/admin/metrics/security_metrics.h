// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <map>
#include <memory>
#include <string>

#include "server/admin/metrics/metric_families.h"
#include "server/security/tls_context.h"

namespace gneiss::server {

using TlsByListener = std::map<std::string, std::shared_ptr<const TlsContext>>;  // null: no TLS

// Denials, failed authentications and the expiry of certificates. Threads: any.
void AddSecurityMetrics(const TlsByListener& listeners, MetricFamilies& out);

}  // namespace gneiss::server
