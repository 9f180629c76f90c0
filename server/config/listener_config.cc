// SPDX-License-Identifier: Apache-2.0
#include "server/config/listener_config.h"

#include <unistd.h>

#include <algorithm>
#include <iterator>
#include <optional>
#include <set>
#include <utility>

#include "server/base/text.h"
#include "server/config/properties.h"

namespace gneiss::server {
namespace {

constexpr std::string_view kPlaintext = "PLAINTEXT";

// The name in front of "://", as listeners are compared; "" if there is none.
std::string NameOf(std::string_view listener) {
  const std::size_t scheme = listener.find("://");
  return scheme == std::string_view::npos ? "" : UpperCase(listener.substr(0, scheme));
}

Result<ListenerConfig> ParseListener(std::string_view key, std::string_view text,
                                     const ProtocolMap& protocols) {
  constexpr std::string_view kForm = "a listener is NAME://host:port, e.g. PLAINTEXT://:9092";
  ListenerConfig listener;
  listener.name = NameOf(text);
  if (listener.name.empty()) return WrongSetting(key, text, kForm);
  std::string_view address = text.substr(listener.name.size() + 3);
  // An IPv6 address may do without its brackets: the port stands behind the last colon.
  const std::size_t colon = address.rfind(':');
  if (colon == std::string_view::npos) return WrongSetting(key, text, kForm);
  const auto port = ParseNumber<std::uint16_t>(address.substr(colon + 1));
  if (!port) return WrongSetting(key, text, "the port must be a number from 0 to 65535");
  address = address.substr(0, colon);
  if (address.starts_with('[')) address.remove_prefix(1);
  if (address.ends_with(']')) address.remove_suffix(1);
  if (!IsHost(address)) {
    return WrongSetting(key, text, "the host may have letters, digits, '-', '.' and '_'");
  }
  if (const auto found = protocols.find(listener.name); found != protocols.end()) {
    listener.protocol = found->second;
  }
  listener.host = address;
  listener.port = *port;
  return listener;
}

}  // namespace

bool operator==(const ListenerConfig& a, const ListenerConfig& b) {
  return a.name == b.name && a.protocol == b.protocol && a.host == b.host && a.port == b.port;
}

Result<ProtocolMap> ParseProtocolMap(std::string_view value) {
  constexpr std::string_view kForm =
      "an entry is NAME:PROTOCOL, with PLAINTEXT, SSL, SASL_PLAINTEXT or SASL_SSL";
  const auto wrong = [value](std::string_view why) {
    return WrongSetting("listener.security.protocol.map", value, why);
  };
  const std::optional<Pairs> pairs = SplitPairs(value);
  if (!pairs) return wrong(kForm);
  ProtocolMap protocols;
  std::set<std::string_view> spellings;
  for (const auto& [name, protocol] : *pairs) {
    const std::optional<SecurityProtocol> known = SecurityProtocolNamed(UpperCase(protocol));
    if (name.empty() || !known) return wrong(kForm);
    // The same name again replaces the first, as in Kafka; in other letters it is another entry.
    const bool is_new_spelling = spellings.insert(name).second;
    if (is_new_spelling && protocols.contains(UpperCase(name))) {
      return wrong("the name " + UpperCase(name) + " appears twice");
    }
    protocols[UpperCase(name)] = *known;
  }
  return protocols;
}

Result<std::vector<ListenerConfig>> ParseListeners(std::string_view key, std::string_view value,
                                                   const ProtocolMap& protocols) {
  std::vector<ListenerConfig> listeners;
  std::set<std::string> names;
  for (const std::string_view text : Distinct(SplitList(value))) {
    GNEISS_ASSIGN_OR_RETURN(ListenerConfig listener, ParseListener(key, text, protocols));
    if (!names.insert(listener.name).second) {
      return WrongSetting(key, value, "the name " + listener.name + " appears twice");
    }
    listeners.push_back(std::move(listener));
  }
  return listeners;
}

std::string AdvertisedHost(const std::string& host) {
  if (!host.empty() && host != "0.0.0.0" && host != "::") return host;
  char name[256] = {};  // Linux allows 64
  return ::gethostname(name, sizeof name - 1) == 0 ? name : "localhost";
}

void KeepOnlyListeners(ConfigMap& settings) {
  std::set<std::string> names;
  std::set<std::string> with_port;  // no file can know the port that the system will pick
  for (const std::string_view listener : SplitList(settings["listeners"])) {
    names.insert(NameOf(listener));
    if (!listener.ends_with(":0")) with_port.insert(NameOf(listener));
  }
  settings.erase("early.start.listeners");
  for (const char* among_brokers :
       {"inter.broker.listener.name", "security.inter.broker.protocol"}) {
    const auto named = settings.find(among_brokers);
    if (named != settings.end() && !names.contains(named->second)) settings.erase(named);
  }
  if (const auto told = settings.find("advertised.listeners"); told != settings.end()) {
    std::vector<std::string_view> kept = SplitList(told->second);
    std::erase_if(kept, [&](std::string_view one) { return !with_port.contains(NameOf(one)); });
    if (std::string text = Join(kept, ","); text.empty()) {
      settings.erase(told);
    } else {
      told->second = std::move(text);
    }
  }
  const auto map = settings.find("listener.security.protocol.map");
  if (map == settings.end() || !names.contains(std::string(kPlaintext))) return;
  const auto protocols = ParseProtocolMap(map->second);
  if (protocols && !protocols->contains(kPlaintext)) {
    map->second = "PLAINTEXT:PLAINTEXT," + map->second;
  }
}

}  // namespace gneiss::server
