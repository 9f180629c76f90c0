// SPDX-License-Identifier: Apache-2.0
#include "server/startup/upgrade_notes.h"

#include <algorithm>
#include <initializer_list>
#include <string_view>

#include "server/config/open_listeners.h"
#include "server/config/properties.h"
#include "server/config/protective_settings.h"
#include "server/config/tiering_rules.h"
#include "server/proxy_server/proxy_config.h"

namespace gneiss::server {

std::vector<std::string> UpgradeNotes(const BrokerConfig& config, const CommandLine& line) {
  const ConfigMap& settings = config.static_values;
  const auto has = [&settings](std::initializer_list<const char*> names) {
    return std::ranges::any_of(names, [&](const char* name) { return settings.contains(name); });
  };
  const bool is_broker = config.has_broker_role && !proxy::IsProxy(config);
  const bool is_in_cluster = config.quorum.has_value();
  const bool has_login = HasLogin(config);
  const bool has_upstream_credentials = has(
      {"upstream.sasl.mechanism", "upstream.ssl.keystore.key", "upstream.ssl.keystore.location"});
  const struct {
    bool applies;
    std::string_view text;
  } notes[] = {
      {is_broker && !has({"log.flush.interval.messages", "log.flush.interval.ms"}),
       "acks=all, offset commits and transactions now wait for an fsync, so they take longer; a "
       "topic opts out with flush.messages or flush.ms"},
      {is_in_cluster && !has({"default.replication.factor"}),
       "topics without a stated replication factor now get up to 3 replicas; plan the disk space"},
      {is_in_cluster && !has({"min.insync.replicas"}),
       "min.insync.replicas is now 2 for topics with three replicas, so acks=all fails while two "
       "of them are down; restart one broker at a time"},
      {is_in_cluster && has({"min.insync.replicas"}),
       "min.insync.replicas in this file now applies if it is above the stored cluster-wide value, "
       "unless an operator has set that; lower it here if that is not wanted"},
      {is_in_cluster,
       "internal topics gain replicas, and gneiss cluster status fails while another topic has "
       "only one; raise or confirm those with gneiss cluster set-replication"},
      {is_broker,
       "a record now ages from the later of its timestamp and its arrival, so old timestamps stay "
       "for the whole retention; tests that provoke retention need a short retention.ms"},
      {is_broker && !IsStatedIn(settings, kRetentionMs),
       "this broker now follows a longer retention that its own file or another broker's has "
       "stated; to be sure of seven days, state log.retention.hours=168"},
      {is_broker,
       "internal topics, and topics with order by key, now refuse more partitions; create a new "
       "topic instead"},
      {is_broker && has({"upstream.bootstrap.servers"}),
       "a group that the upstream user may not describe now gets an error, and a promotion waits "
       "while upstream may hide groups; grant Describe upstream, or name the groups in "
       "upstream.groups"},
      {!proxy::IsProxy(config),
       "older versions refuse the data directory after the first start; take a snapshot before"},
      {is_broker && !has({"offsets.retention.minutes"}),
       "a committed offset now stays while it is within its log; set offsets.retention.minutes to "
       "expire offsets by age"},
      {is_broker,
       "share groups now read only committed records, begin a topic that is created later at 0, "
       "and keep records at the delivery limit in an internal topic; see them with "
       "kafka-dead-letters"},
      {has_login,
       "a connection now closes when its password, token, ticket or certificate is revoked or "
       "expires; give clients the new credential before you revoke the old one"},
      {is_broker && !config.authorizer.enabled && (has_login || is_in_cluster),
       "without authorizer.class.name this broker is now refused if it has a login and ACLs are "
       "stored, or if its controllers have an authorizer; add that line if either is so"},
      {is_broker && !line.http_address.empty() && !StatesAccessTo(settings, "HTTP") &&
           (has_login || config.authorizer.enabled || has_upstream_credentials),
       "without a login /metrics now omits the series of topics and groups, and /readyz its "
       "reasons; add HTTP:SASL_SSL, or HTTP:PLAINTEXT, to listener.security.protocol.map"},
      {is_broker && has_upstream_credentials && has({"schema.registry.listeners"}) &&
           !StatesAccessTo(settings, "REGISTRY"),
       "the Schema Registry no longer lends the upstream credentials to other machines; add "
       "REGISTRY:SASL_SSL, or REGISTRY:PLAINTEXT, to listener.security.protocol.map"},
      {is_broker,
       "conditional, delay and newly auto-created topics now refuse gneiss.* headers that would "
       "have no effect; correct the producer, or set gneiss.strict.headers=false on the topic"},
      {is_broker && HasTieredStorage(config) && !has({"gneiss.remote.restore.skip.lost.objects"}),
       "--restore now stops at a lost object; to accept a gap, set "
       "gneiss.remote.restore.skip.lost.objects=true"},
      {is_broker,
       "the tools now exit with an error unless all that was asked was done; check scripts that "
       "rely on exit code 0"},
      {has({"gneiss.seed.format", "console.avro.logical.types", "upstream.proxy.port.scheme",
            "upstream.delete.copies.enable"}),
       "gneiss.seed.format, console.avro.logical.types, upstream.proxy.port.scheme and "
       "upstream.delete.copies.enable no longer exist, and their defaults apply; remove them"},
  };
  std::vector<std::string> applying;
  for (const auto& [applies, text] : notes) {
    if (applies) applying.emplace_back(text);
  }
  return applying;
}

}  // namespace gneiss::server
