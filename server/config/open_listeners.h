// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "protocol/base/result.h"
#include "server/config/broker_config.h"

// A node with a login must not have another listener that bypasses it, unless the operator names
// that listener. Only settings are examined: no name is resolved and no socket opened. Threads:
// any.
namespace gneiss::server {

bool IsNamedOpen(const ConfigMap& settings, std::string_view listener);
// The end of a refusal: the line that names `listeners` besides those that are named already.
std::string OpenListenersAdvice(const ConfigMap& settings, std::vector<std::string> listeners);

// The node's listeners, that of its controllers, and HTTP and REGISTRY if they have a protocol.
std::vector<ListenerConfig> PortsOf(const BrokerConfig& config);
// REQUIRES: `config` has a quorum.
std::string ControllerListenerName(const BrokerConfig& config);

// Whether each client of the listener has to authenticate.
bool DemandsLogin(const ListenerConfig& listener, const ConfigMap& settings);
// Whether clients or other nodes have to at any of the node's ports.
bool HasLogin(const BrokerConfig& config);
// Whether the HTTP port or the Schema Registry has a protocol in the map, or is named as open.
bool StatesAccessTo(const ConfigMap& settings, std::string_view listener);

// Whether the operator has evidently set up a container for its host and its own network only.
bool IsForOneMachine(const BrokerConfig& config);

// Whether a broker's logins would be bypassed through controllers that have none.
bool NeedsClosedControllers(const BrokerConfig& config);
// The listeners of this node's controller that other machines can use without a login, and that are
// not named as open.
std::vector<std::string> OpenControllerListeners(const BrokerConfig& config);

enum class UpstreamCredentials : bool { kNone, kLent };
// `config` has the listeners and the settings that are, or are to be, in force.
Status CheckOpenListeners(const BrokerConfig& config, UpstreamCredentials credentials);

// Whether the node lacks an authorizer, and not all of its listeners are named as open.
bool SkipsAcls(const BrokerConfig& config);
// For such a node. `evidence` says why ACLs are expected.
std::unexpected<Error> MissingAuthorizer(const BrokerConfig& config, std::string_view evidence);

}  // namespace gneiss::server
