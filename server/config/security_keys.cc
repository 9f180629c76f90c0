// SPDX-License-Identifier: Apache-2.0
#include "server/config/security_keys.h"

#include <string>

#include "server/base/text.h"
#include "server/config/config_schema.h"
#include "server/config/properties.h"

namespace gneiss::server {
namespace {

// A listener's name may have dots of its own, so this takes the longest known ending.
std::string_view WithoutPrefixes(std::string_view name) {
  for (std::string_view rest = ListenerKeyBase(name); rest.contains('.');
       rest.remove_prefix(rest.find('.') + 1)) {
    if (FindBrokerKey(rest) != nullptr || rest == kJaasFileKey) return rest;
  }
  return name;
}

}  // namespace

bool IsSecurityKey(std::string_view name) {
  const std::string_view key = WithoutPrefixes(name);
  return key.starts_with("ssl.") || key.starts_with("sasl.") ||
         key == "connections.max.reauth.ms" || key == kJaasFileKey;
}

bool IsReadOnlySecurityKey(std::string_view name) {
  if (!IsSecurityKey(name)) return false;
  const std::string_view base = WithoutPrefixes(name);
  const ConfigKey* const key = FindBrokerKey(base);
  // Kafka's own classes have no effect here, and scripts that add a listener name them.
  return key == nullptr ? base == kJaasFileKey : !key->dynamic && key->type != ConfigType::kClass;
}

bool IsFileOnlySecurityKey(std::string_view name) {
  const std::string_view base = WithoutPrefixes(name);
  return IsReadOnlySecurityKey(name) &&
         (base == name || base == kJaasFileKey || base == "sasl.oauthbearer.jwks.endpoint.url" ||
          base == "sasl.oauthbearer.token.endpoint.url");
}

Status CheckSecuritySetting(std::string_view name, std::string_view value) {
  const std::string_view java_class = Trim(value);
  const bool is_foreign = !java_class.empty() && !java_class.starts_with("org.apache.kafka.");
  for (const std::string_view plugin :
       {"principal.builder.class", "sasl.oauthbearer.jwt.validator.class",
        "sasl.server.callback.handler.class", "ssl.engine.factory.class"}) {
    if (!is_foreign || !name.ends_with(plugin)) continue;
    return WrongSetting(
        name, value,
        "this broker runs no Java classes, so it cannot authenticate clients with this one");
  }
  if (!IsSecurityKey(name)) return {};
  const std::string why = WhyRefused(BrokerKeyOf(WithoutPrefixes(name)), value);
  return why.empty() ? Status() : WrongSetting(name, value, why);
}

}  // namespace gneiss::server
