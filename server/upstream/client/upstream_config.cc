// SPDX-License-Identifier: Apache-2.0
#include "server/upstream/client/upstream_config.h"

#include <utility>

#include <re2/re2.h>

#include "server/base/dead_letter_topics.h"
#include "server/config/properties.h"
#include "server/metadata/metadata_image.h"
#include "server/net/client/peer_security.h"
#include "server/upstream/client/msk_login.h"
#include "server/upstream/client/upstream_route.h"

namespace gneiss::server {
namespace {

constexpr char kUpstreamServersKey[] = "upstream.bootstrap.servers";

Result<std::vector<HostPort>> ParseUpstreamServers(std::string_view list) {
  std::vector<HostPort> servers;
  for (std::string_view server : Distinct(SplitList(list))) {
    if (server.empty()) continue;
    // Java clients ignore a listener name.
    if (const std::size_t at = server.find("://"); at != server.npos) server.remove_prefix(at + 3);
    Result<HostPort> address = ParseHostAndPort(std::string(server));
    if (!address || address->host.empty() || !IsHost(address->host) || address->port == 0) {
      return WrongSetting(kUpstreamServersKey, list, "it must be a list of host:port");
    }
    servers.push_back(std::move(*address));
  }
  if (servers.empty()) return WrongSetting(kUpstreamServersKey, list, "it must name a host:port");
  return servers;
}

Result<NamePattern> ReadNamePattern(const Properties& properties, const char* key,
                                    std::string_view fallback) {
  const std::string expression(properties.Text(key, fallback));
  Result<NamePattern> pattern = NamePattern::Parse(expression);
  if (pattern) return pattern;
  return WrongSetting(key, expression,
                      "it must be an RE2 regular expression (" + pattern.error().detail + ")");
}

// No topic name has a comma, so a list would silently match nothing.
Result<NamePattern> ReadTopicPattern(const Properties& properties, const char* key,
                                     std::string_view fallback = "") {
  const std::string_view expression = properties.Text(key, fallback);
  if (expression.find(',') < expression.find_first_of("{[")) {
    return WrongSetting(key, expression, "it must be one regular expression: join names with |");
  }
  return ReadNamePattern(properties, key, fallback);
}

Status ReadUpstreamPatterns(const Properties& properties, UpstreamConfig& config) {
  GNEISS_ASSIGN_OR_RETURN(config.forward_topics,
                          ReadTopicPattern(properties, "upstream.forward.topics"));
  GNEISS_ASSIGN_OR_RETURN(config.mirror_topics,
                          ReadTopicPattern(properties, "upstream.mirror.topics"));
  const bool caches_all = config.forward_topics.empty() && config.mirror_topics.empty();
  GNEISS_ASSIGN_OR_RETURN(config.cache_topics, ReadTopicPattern(properties, "upstream.cache.topics",
                                                                caches_all ? ".*" : ""));
  GNEISS_ASSIGN_OR_RETURN(config.groups, ReadNamePattern(properties, "upstream.groups", ".*"));
  return {};
}

ClientProperties UpstreamClientProperties(const ConfigMap& settings) {
  ClientProperties client;
  for (const auto& [name, value] : settings) {
    if (FindUpstreamKey(name)) client[name.substr(kUpstreamPrefix.size())] = Trim(value);
  }
  return client;
}

Status ReadUpstreamSecurity(const ConfigMap& settings, UpstreamConfig& config) {
  constexpr char kProtocolKey[] = "upstream.security.protocol";
  const Properties properties(settings);
  const ClientProperties client = UpstreamClientProperties(settings);
  const std::string_view name = properties.Text(kProtocolKey, "");
  const Result<SecurityProtocol> security = ReadClientProtocol(client);
  if (!security) {
    return WrongSetting(kProtocolKey, name,
                        "it must be PLAINTEXT, SSL, SASL_PLAINTEXT or SASL_SSL");
  }
  config.uses_tls = UsesTls(*security);
  config.uses_msk_iam = properties.Text("upstream.sasl.mechanism", "") == kMskMechanism;
  std::optional<SaslLogin> msk_login;
  if (config.uses_msk_iam) {
    if (*security != SecurityProtocol::kSaslSsl)
      return WrongSetting(kProtocolKey, name, "with AWS_MSK_IAM it must be SASL_SSL");
    GNEISS_ASSIGN_OR_RETURN(msk_login, ReadMskLogin(properties, config.bootstrap_servers[0].host));
  }
  for (const char* const key : {"upstream.sasl.mechanism", "upstream.sasl.jaas.config"}) {
    if (UsesSasl(*security) && !msk_login && properties.Text(key, "").empty()) {
      return WrongSetting(kProtocolKey, name, std::string("it needs ") + key);
    }
  }
  Result<SecureConnection> secure = ReadRemoteSecurity("upstream", client, msk_login);
  if (!secure) {
    const std::string& why = secure.error().detail;
    if (why.starts_with("ssl.") || why.starts_with("sasl.")) {
      return Fail(Errc::kInvalidArgument, std::string(kUpstreamPrefix) + why);
    }
    for (const char* const key :
         {"upstream.ssl.keystore.location", "upstream.ssl.truststore.location"}) {
      if (properties.Find(key) == why) return WrongSetting(key, why, "the file cannot be read");
    }
    return Fail(Errc::kInvalidArgument, "upstream.ssl.*: " + why);
  }
  config.secure = std::move(*secure);
  const bool has_key =
      client.contains("ssl.keystore.location") || client.contains("ssl.keystore.key");
  config.has_credentials =
      UsesSasl(*security) || (UsesTls(*security) && has_key) ||
      (properties.Find("upstream.tunnel.url") && properties.Find("upstream.tunnel.username"));
  return {};
}

}  // namespace

Result<NamePattern> NamePattern::Parse(const std::string& expression) {
  NamePattern pattern;
  if (expression.empty()) return pattern;
  pattern.expression_ = std::make_shared<const RE2>(expression, RE2::Quiet);
  if (!pattern.expression_->ok()) return Fail(Errc::kInvalidArgument, pattern.expression_->error());
  return pattern;
}

bool NamePattern::Matches(std::string_view name) const {
  return !empty() && RE2::FullMatch({name.data(), name.size()}, *expression_);
}

UpstreamMode UpstreamConfig::ModeFor(std::string_view topic) const {
  if (IsInternalTopic(topic) || IsInternalDeadLetterTopic(topic) || topic == "__cluster_metadata")
    return UpstreamMode::kLocal;
  if (forward_topics.Matches(topic)) return UpstreamMode::kForward;
  if (mirror_topics.Matches(topic)) return UpstreamMode::kMirror;
  return cache_topics.Matches(topic) ? UpstreamMode::kCache : UpstreamMode::kLocal;
}

Result<std::optional<UpstreamConfig>> ReadUpstreamConfig(const ConfigMap& settings) {
  const Properties properties(settings);
  const std::string_view servers = properties.Text(kUpstreamServersKey, "");
  if (servers.empty()) return std::optional<UpstreamConfig>();
  UpstreamConfig config;
  GNEISS_ASSIGN_OR_RETURN(config.bootstrap_servers, ParseUpstreamServers(servers));
  config.cluster_id = properties.Text("upstream.cluster.id", "");
  GNEISS_ASSIGN_OR_RETURN(config.route, ReadUpstreamRoute(properties));
  GNEISS_RETURN_IF_ERROR(ReadUpstreamPatterns(properties, config));
  GNEISS_RETURN_IF_ERROR(ReadUpstreamSecurity(settings, config));
  std::chrono::milliseconds retention{-1};
  properties.Read("upstream.cache.retention.ms", retention);
  if (retention.count() >= 0) config.cache_retention = retention;
  properties.Read("upstream.cache.whole.partitions", config.caches_whole_partitions);
  properties.Read("upstream.read.only", config.read_only);
  properties.Read("upstream.refresh.ms", config.refresh_interval);
  properties.Read("upstream.max.request.size", config.request_bytes_max);
  return std::optional(std::move(config));
}

}  // namespace gneiss::server
