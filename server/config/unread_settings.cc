// SPDX-License-Identifier: Apache-2.0
#include "server/config/unread_settings.h"

#include <algorithm>
#include <initializer_list>
#include <map>
#include <string_view>

#include "server/config/properties.h"

namespace gneiss::server {
namespace {

bool IsReadByProxy(std::string_view name, const Properties& properties) {
  constexpr std::string_view kAlwaysSet[] = {"broker.id", "log.dirs", "node.id", "process.roles"};
  if (IsAmong(kAlwaysSet, name)) return true;
  if (name == "console.access")
    return EqualsIgnoringCase(properties.Text("upstream.proxy.faults.enable", ""), "true");
  if (StartsWithAny(name, {"upstream.cache.", "upstream.delete.", "upstream.groups",
                           "upstream.max.request.size", "upstream.refresh.ms", "sasl.mechanism.",
                           "sasl.oauthbearer.token.", "sasl.oauthbearer.client.", "ssl.allow.",
                           "socket.connection.setup."}))
    return false;
  return StartsWithAny(name, {"upstream.", "listener", "advertised.listeners", "ssl.", "sasl.",
                              "socket.", "max.connection", "connection", "config.providers",
                              "java.security.", "gneiss.log.format", "gneiss.open.listeners",
                              "gneiss.proxy.protocol.", "num.network.threads"});
}

// A controller validates the configs of topics and groups against the brokers' defaults and limits.
bool IsReadOnlyByBrokers(std::string_view name) {
  return StartsWithAny(name, {"upstream.",
                              "console.",
                              "gneiss.share.",
                              "gneiss.history.",
                              "gneiss.seed.",
                              "gneiss.proxy.",
                              "auto.create.topics.enable",
                              "fetch.max.bytes",
                              "group.initial.rebalance.",
                              "log.cleaner.threads",
                              "num.replica.fetchers",
                              "offset.metadata.",
                              "offsets.retention.",
                              "max.incremental.fetch.",
                              "log.cleaner.backoff.",
                              "log.cleaner.dedupe.",
                              "log.cleaner.io.",
                              "log.retention.check.",
                              "gneiss.remote.s3.",
                              "schema.registry.",
                              "producer.id.",
                              "replica.",
                              "transaction.max.timeout.ms",
                              "transactional.id."});
}

bool IsReadOnlyInClusters(std::string_view name) {
  return StartsWithAny(
      name, {"auto.leader.rebalance.", "broker.heartbeat.", "broker.session.",
             "leader.imbalance.check.", "num.replica.fetchers", "replica.fetch.", "replica.lag.",
             "replica.selector.", "initial.broker.", "sasl.mechanism.inter."});
}

std::string_view WhyUpstreamKeyIsUnread(std::string_view name, const Properties& properties) {
  const std::string security = UpperCase(properties.Text("upstream.security.protocol", ""));
  const std::string_view mechanism = properties.Text("upstream.sasl.mechanism", "");
  if (properties.Text("upstream.bootstrap.servers", "").empty())
    return "without upstream.bootstrap.servers";
  if (name.starts_with("upstream.tunnel.") && !properties.Find("upstream.tunnel.url"))
    return "without upstream.tunnel.url";
  if ((name.starts_with("upstream.ssl.") && !security.ends_with("SSL")) ||
      (name.starts_with("upstream.sasl.") && !security.starts_with("SASL")))
    return "with this upstream.security.protocol";
  if ((name.starts_with("upstream.sasl.aws.") && mechanism != "AWS_MSK_IAM") ||
      (name.starts_with("upstream.sasl.kerberos.") && mechanism != "GSSAPI") ||
      (name.starts_with("upstream.sasl.oauthbearer.") && mechanism != "OAUTHBEARER"))
    return "with this upstream.sasl.mechanism";
  return "";
}

// Empty if it is read.
std::string_view WhyUnread(std::string_view name, const BrokerConfig& config) {
  const Properties properties(config.static_values);
  if (name == "upstream.proxy.enable") return "";
  if (EqualsIgnoringCase(properties.Text("upstream.proxy.enable", ""), "true")) {
    if (!IsReadByProxy(name, properties))
      return "with --proxy, where upstream's own settings apply";
  } else if (name.starts_with("upstream.proxy.")) {
    return "without --proxy";
  } else if (!config.has_broker_role && IsReadOnlyByBrokers(name)) {
    return "on a controller without the broker role";
  } else if (config.quorum && !config.controller &&
             StartsWithAny(name, {"auto.leader.rebalance.", "leader.imbalance.check.",
                                  "controller.quorum.election.", "controller.quorum.auto."})) {
    return "on a broker without the controller role";
  } else if (!config.quorum && !config.controller && IsReadOnlyInClusters(name)) {
    return "while this broker is standalone";
  }
  return name.starts_with(kUpstreamPrefix) ? WhyUpstreamKeyIsUnread(name, properties) : "";
}

}  // namespace

std::vector<std::string> UnreadSettingsWarnings(const BrokerConfig& config) {
  std::map<std::string, std::vector<std::string>> by_reason;
  for (const auto& [name, value] : config.static_values) {
    // SettingHints reports the unknown ones.
    const bool is_known = BrokerKeyOf(name).type != ConfigType::kUnknown || name == "super.users" ||
                          name == "allow.everyone.if.no.acl.found";
    if (!is_known || Trim(value).empty()) continue;
    if (const std::string why(WhyUnread(name, config)); !why.empty())
      by_reason[why].push_back(name);
  }
  std::vector<std::string> warnings;
  for (const auto& [why, names] : by_reason)
    warnings.push_back("these settings have no effect " + why + ": " + Join(names, ", "));
  return warnings;
}

}  // namespace gneiss::server
