// SPDX-License-Identifier: Apache-2.0
#include "server/admin/metrics/security_metrics.h"

#include "server/metadata/acl_names.h"
#include "server/security/authentication_log.h"
#include "server/security/authorizer/access.h"

namespace gneiss::server {

void AddSecurityMetrics(const TlsByListener& listeners, MetricFamilies& out) {
  auto denials =
      out.Counter("gneiss_authorization_denials_total", "Operations that the authorizer denied.");
  using enum AclResourceType;
  for (const AclResourceType type : {kTopic, kGroup, kCluster, kTransactionalId, kUser}) {
    denials.Add({{"resource_type", std::string(AclName(kAclResourceTypeNames, type))}},
                AuthorizationDenials(type));
  }
  out.Counter("gneiss_failed_authentications_total",
              "Failed authentications by SASL, TLS and HTTP.")
      .Add({}, FailedAuthentications());
  auto expiry = out.Gauge("gneiss_certificate_expiry_timestamp_seconds",
                          "When the certificate that a listener presents expires.");
  for (const auto& [name, tls] : listeners) {
    if (tls == nullptr) continue;
    expiry.Add({{"listener", name}}, static_cast<double>(tls->certificate_expiry()));
  }
}

}  // namespace gneiss::server
