// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string>

#include "protocol/base/ids.h"
#include "protocol/base/result.h"
#include "server/base/host_port.h"
#include "server/metadata/metadata_image.h"

namespace gneiss::server {

// Where other brokers find a broker by this listener. Errors: kNotFound.
inline Result<HostPort> FindBrokerAddress(const MetadataImage& image, BrokerId id,
                                          const std::string& listener) {
  const auto broker = image.brokers().find(id);
  const auto* const end_point =
      broker == image.brokers().end() ? nullptr : FindEndPoint(broker->second, listener);
  if (end_point != nullptr) return HostPort{end_point->host, end_point->port};
  return Fail(Errc::kNotFound, "broker " + std::to_string(id.value()) +
                                   " has not registered a listener " + listener);
}

}  // namespace gneiss::server
