// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "protocol/base/result.h"
#include "server/config/broker_config.h"

namespace gneiss::server {

bool operator==(const ListenerConfig& a, const ListenerConfig& b);

// listener.security.protocol.map: the security protocols by the names of listeners, in upper case.
using ProtocolMap = std::map<std::string, SecurityProtocol, std::less<>>;
Result<ProtocolMap> ParseProtocolMap(std::string_view value);

// The listeners of `listeners` or `advertised.listeners` ("NAME://host:port,..."), each with the
// security protocol that `protocols` gives its name; which names it lacks is for the caller to see.
// `key` names the setting in errors. Threads: any.
Result<std::vector<ListenerConfig>> ParseListeners(std::string_view key, std::string_view value,
                                                   const ProtocolMap& protocols);

// `host`, or this machine's name if `host` stands for every interface.
std::string AdvertisedHost(const std::string& host);

// Makes `listeners` of `settings`, which a command line has named, the only ones, whatever the file
// says around them: what is advertised for others goes, and so does what is said of brokers among
// themselves. A listener called PLAINTEXT needs no entry in the map of protocols.
void KeepOnlyListeners(ConfigMap& settings);

}  // namespace gneiss::server
