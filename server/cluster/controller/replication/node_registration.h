// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <algorithm>
#include <cstdint>

// What the registrations of brokers and controllers have in common.

namespace gneiss::server {

// Java nodes cannot replay a listener without a name or with an unknown security protocol.
template <class Request>
bool HasValidListeners(const Request& request) {
  constexpr std::int16_t kSaslSsl = 3;  // the highest
  return std::ranges::all_of(request.listeners, [](const auto& listener) {
    return !listener.name.empty() && listener.security_protocol >= 0 &&
           listener.security_protocol <= kSaslSsl;
  });
}

// A record with the incarnation, the listeners and the features of the request.
template <class Record, class Request>
Record NodeRegistrationRecord(const Request& request) {
  Record record;
  record.incarnation_id = request.incarnation_id;
  for (const auto& listener : request.listeners) {
    record.end_points.push_back(
        {listener.name, listener.host, listener.port, listener.security_protocol});
  }
  for (const auto& feature : request.features) {
    record.features.push_back(
        {feature.name, feature.min_supported_version, feature.max_supported_version});
  }
  return record;
}

}  // namespace gneiss::server
