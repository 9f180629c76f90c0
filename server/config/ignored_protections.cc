// SPDX-License-Identifier: Apache-2.0
#include "server/config/ignored_protections.h"

#include <algorithm>
#include <filesystem>
#include <optional>
#include <string>
#include <string_view>
#include <system_error>

#include <re2/re2.h>

#include "server/base/text.h"
#include "server/config/listener_config.h"
#include "server/config/listener_settings.h"
#include "server/config/near_misses.h"
#include "server/config/open_listeners.h"
#include "server/config/properties.h"
#include "server/config/security_keys.h"
#include "server/config/standalone_warning.h"

namespace gneiss::server {
namespace {

constexpr std::string_view kListenerPrefix = "listener.name.";
constexpr char kClientAuth[] = "ssl.client.auth";

std::string PrefixOfListener(std::string_view listener) {
  return std::string(kListenerPrefix) + LowerCase(listener) + ".";
}

// A file may be shared with nodes that have more listeners, so the protocol map counts too.
ProtocolMap NamedListeners(const BrokerConfig& config) {
  ProtocolMap all =
      ParseProtocolMap(Properties(config.static_values).Text("listener.security.protocol.map", ""))
          .value_or(ProtocolMap());
  std::erase_if(all, [](const auto& entry) { return entry.first == ToString(entry.second); });
  for (const ListenerConfig& port : PortsOf(config)) all[port.name] = port.protocol;
  return all;
}

// The longest "listener.name.NAME." or "listener.name.NAME.MECHANISM." that `name` begins with.
std::string ListenerPrefixIn(std::string_view name, const ProtocolMap& listeners) {
  std::string longest;
  for (const auto& [listener, protocol] : listeners) {
    for (const char* const mechanism :
         {"", "plain.", "scram-sha-256.", "scram-sha-512.", "oauthbearer.", "gssapi."}) {
      const std::string prefix = PrefixOfListener(listener) + mechanism;
      if (name.starts_with(prefix) && prefix.size() > longest.size()) longest = prefix;
    }
  }
  return longest;
}

// The restriction behind a prefix that names no listener, as in upper case; else "".
std::string_view RestrictionAtEndOf(std::string_view name) {
  for (; name.contains('.'); name.remove_prefix(name.find('.') + 1)) {
    if (IsRestriction(name)) return name;
  }
  return "";
}

Status CheckListenerSetting(const BrokerConfig& config, const std::string& name,
                            std::string_view value) {
  const ProtocolMap listeners = NamedListeners(config);
  const std::string prefix = ListenerPrefixIn(name, listeners);
  const std::string_view rest = std::string_view(name).substr(prefix.size());
  if (!prefix.empty() && IsRestriction(rest)) {
    if (IsSecurityKey(rest) || IsInEffect(rest, value, config.static_values)) return {};
    return WrongSetting(name, value, "it cannot be set for one listener: remove the prefix");
  }
  if (const std::string meant = prefix.empty() ? "" : ProtectionMeantBy(rest); !meant.empty()) {
    return Fail(Errc::kInvalidArgument, "unknown setting " + Quotable(name) + ": write " + prefix +
                                            meant + ", or remove it");
  }
  const std::string_view restriction = RestrictionAtEndOf(rest);
  const bool asks_nothing = restriction == kClientAuth
                                ? !EqualsIgnoringCase(value, "required")
                                : IsInEffect(restriction, value, config.static_values);
  if (restriction.empty() || asks_nothing || !config.has_broker_role) return {};
  const auto prefix_of = [](const auto& entry) { return PrefixOfListener(entry.first); };
  return WrongSetting(name, value,
                      "its prefix names no listener, so it would have no effect: begin it with " +
                          Join(listeners, " or ", prefix_of) +
                          " (in a variable, write __ for an underscore)");
}

Status CheckNearMiss(const BrokerConfig& config, const std::string& name, std::string_view value) {
  if (name.starts_with(kListenerPrefix)) return CheckListenerSetting(config, name, value);
  const std::string meant = ProtectionMeantBy(name);
  if (meant.empty() || IsInEffect(meant, value, config.static_values)) return {};
  return Fail(
      Errc::kInvalidArgument,
      "unknown setting " + Quotable(name) + ": " +
          (IsSettingName(meant) ? "write " + meant : "set " + meant + " on a topic") +
          ", or remove it; the node does not start without a protection that was asked for");
}

// Whoever has seen the file, or guesses its placeholder, would know the secret.
Status CheckSecretIsFilledIn(const std::string& name, const std::string& value) {
  static const RE2 kPlaceholder(R"(\$\{[A-Za-z_][\w:./-]*\})");
  const bool is_secret =
      BrokerKeyOf(name).type == ConfigType::kPassword || name.ends_with(".sasl.jaas.config");
  if (!is_secret || value.contains("Krb5LoginModule") || !RE2::PartialMatch(value, kPlaceholder))
    return {};
  return Fail(Errc::kInvalidArgument,
              name +
                  ": its ${...} would be taken literally as the secret; list the provider in "
                  "config.providers, or fill in the value");
}

Status CheckUnsupportedCheck(const std::string& name, std::string_view value) {
  if (name == "create.topic.policy.class.name" || name == "alter.config.policy.class.name") {
    return WrongSetting(name, value,
                        "this broker runs no Java classes, so it cannot enforce the policy: remove "
                        "it, and restrict CREATE and ALTER_CONFIGS with ACLs");
  }
  if (StartsWithAny(name, {"ssl.crl", "ssl.ocsp"}) && !EqualsIgnoringCase(value, "false")) {
    return WrongSetting(name, value,
                        "revocation lists are not checked: remove it, and take the certificate or "
                        "its issuer out of the trust store");
  }
  return {};
}

Status CheckAclSettings(const BrokerConfig& config) {
  constexpr char kAllowKey[] = "allow.everyone.if.no.acl.found";
  constexpr char kWhy[] =
      "without an authorizer each client may do everything: set "
      "authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer, or remove it";
  const Properties properties(config.static_values);
  const std::string_view allows = properties.Text(kAllowKey, "");
  if (config.authorizer.enabled || ConfigBoolean(allows)) return {};
  if (!allows.empty()) return WrongSetting(kAllowKey, allows, kWhy);
  const std::string_view users = properties.Text("super.users", "");
  if (users.empty() || !HasLogin(config) || IsForOneMachine(config)) return {};
  return WrongSetting("super.users", users, kWhy);
}

// Data that is there already stays usable.
Status CheckDirectoryIsMeant(const std::filesystem::path& directory) {
  std::error_code error;
  const std::string_view why = MistakenDirectory(directory.native());
  if (why.empty() || std::filesystem::exists(directory, error)) return {};
  return Fail(Errc::kInvalidArgument,
              "the data directory " + Quotable(directory.native()) +
                  " would be created under exactly that name: " + std::string(why));
}

}  // namespace

std::vector<Error> IgnoredProtections(const BrokerConfig& config) {
  std::vector<Error> refusals;
  const auto check = [&refusals](const Status& status) {
    if (!status) refusals.push_back(status.error());
  };
  for (const auto& [name, value] : config.static_values) {
    if (Trim(value).empty()) continue;
    check(CheckNearMiss(config, name, Trim(value)));
    check(CheckSecretIsFilledIn(name, value));
    check(CheckUnsupportedCheck(name, Trim(value)));
  }
  check(CheckAclSettings(config));
  if (!config.quorum) check(CheckAloneByIntent(Properties(config.static_values)));
  for (const std::filesystem::path& directory : config.log_dirs)
    check(CheckDirectoryIsMeant(directory));
  if (config.metadata_log_dir) check(CheckDirectoryIsMeant(*config.metadata_log_dir));
  return refusals;
}

Status CheckClientAuthIsUsed(const BrokerConfig& config) {
  const ConfigMap& settings = config.static_values;
  const auto is_required = [](std::optional<std::string_view> value) {
    return EqualsIgnoringCase(value.value_or(""), "required");
  };
  bool has_tls = false, has_ssl = false;
  std::vector<std::string> own_lines;  // that SASL_SSL listeners lack
  for (const ListenerConfig& port : PortsOf(config)) {
    const ListenerSettings own(settings, port.name);
    if (!UsesTls(port.protocol) && is_required(own.FindOwn(kClientAuth)))
      return own.Wrong(kClientAuth, "the listener has no TLS: make it SSL or SASL_SSL");
    has_tls = has_tls || UsesTls(port.protocol);
    has_ssl = has_ssl || port.protocol == SecurityProtocol::kSsl;
    if (port.protocol == SecurityProtocol::kSaslSsl && !own.FindOwn(kClientAuth))
      own_lines.push_back(own.OwnName(kClientAuth) + "=required");
  }
  if (!is_required(Properties(settings).Find(kClientAuth)) || has_ssl) return {};
  if (!own_lines.empty()) {
    return WrongSetting(kClientAuth, "required",
                        "no listener would ask for a certificate, since SASL_SSL needs its prefix: "
                        "write " +
                            Join(Distinct({own_lines.begin(), own_lines.end()}), " and ") +
                            " (in a variable, __ for an underscore), or remove it");
  }
  if (has_tls || !config.has_broker_role) return {};  // a controller may share the brokers' file
  return WrongSetting(kClientAuth, "required", "no listener has TLS: make one SSL, or remove it");
}

}  // namespace gneiss::server
