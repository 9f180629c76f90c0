// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <functional>
#include <optional>
#include <string>

#include "protocol/base/result.h"
#include "server/base/security_protocol.h"
#include "server/config/broker_config.h"
#include "server/net/client/client_properties.h"
#include "server/net/client/peer_connection.h"

namespace gneiss::server {

// A listener of other nodes, by which this broker reaches them.
struct PeerListener {
  std::string name;
  SecurityProtocol protocol = SecurityProtocol::kPlaintext;
  std::string mechanism_key;  // the setting that says by which mechanism of SASL to log in
};

// REQUIRES: `config` has a quorum.
inline PeerListener ControllerListenerOf(const BrokerConfig& config) {
  return {config.quorum->listener_name, config.quorum->protocol,
          "sasl.mechanism.controller.protocol"};
}

// How connections to such a listener begin, by this broker's own settings for it. Settings and
// files are read for each connection, so that renewed certificates count from the next one on;
// while they cannot be read, the last good ones are used. Errors: one sentence for an operator,
// when the settings cannot work.
Result<SecureConnection> ReadPeerSecurity(const PeerListener& listener,
                                          const std::function<ConfigMap()>& settings);

// The same for the brokers of another cluster, from a Kafka client's settings. `name` is for the
// log. `login` replaces their credentials.
Result<SecureConnection> ReadRemoteSecurity(const std::string& name,
                                            const ClientProperties& properties,
                                            const std::optional<SaslLogin>& login = std::nullopt);

}  // namespace gneiss::server
