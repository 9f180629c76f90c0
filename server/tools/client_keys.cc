// SPDX-License-Identifier: Apache-2.0
#include "server/tools/client_keys.h"

#include <algorithm>
#include <optional>
#include <string_view>
#include <utility>

namespace gneiss::tools {
namespace client_keys {
namespace {

using enum server::ConfigType;

constexpr unsigned BitOf(ClientKind kind) { return 1U << std::to_underlying(kind); }
constexpr unsigned kAdmins = BitOf(ClientKind::kAdmin);
constexpr unsigned kProducers = BitOf(ClientKind::kProducer);
constexpr unsigned kConsumers = BitOf(ClientKind::kConsumer);
constexpr unsigned kAllClients = kAdmins | kProducers | kConsumers;

struct Row {
  unsigned kinds = 0;
  server::ConfigKey key;
};

// The ssl.* and sasl.* settings that are not listed here are defined as for the broker.
constexpr Row kRows[] = {
    {kProducers, {"acks", kString, "all", "all|-1|0|1"}},
    {kConsumers, {"allow.auto.create.topics", kBoolean, "true"}},
    {kConsumers, {"auto.commit.interval.ms", kInt, "5000", "0.."}},
    {kConsumers, {"auto.offset.reset", kString, "latest"}},
    {kProducers, {"batch.size", kInt, "16384", "0.."}},
    {kAdmins, {"bootstrap.controllers", kList, ""}},
    {kAllClients, {"bootstrap.resolve.timeout.ms", kLong, "0", "0.."}},
    {kAllClients, {"bootstrap.servers", kList, ""}},
    {kProducers, {"buffer.memory", kLong, "33554432", "0.."}},
    {kProducers, {"buffer.memory.allocation.strategy", kString, "full", "FULL|INCREMENTAL"}},
    {kConsumers, {"check.crcs", kBoolean, "true"}},
    {kAllClients,
     {"client.dns.lookup", kString, "use_all_dns_ips",
      "use_all_dns_ips|resolve_canonical_bootstrap_servers_only"}},
    {kAllClients, {"client.id", kString, ""}},
    {kProducers | kConsumers, {"client.rack", kString, ""}},
    {kProducers, {"compression.gzip.level", kInt, "-1", "1..9,-1"}},
    {kProducers, {"compression.lz4.level", kInt, "9", "1..17"}},
    {kProducers, {"compression.type", kString, "none", "none|gzip|snappy|lz4|zstd"}},
    {kProducers, {"compression.zstd.level", kInt, "3", "-131072..22"}},
    {kAllClients, {"config.providers", kList, ""}},
    {kAdmins, {"connections.max.idle.ms", kLong, "300000"}},
    {kProducers | kConsumers, {"connections.max.idle.ms", kLong, "540000"}},
    {kAdmins | kConsumers, {"default.api.timeout.ms", kInt, "60000", "0.."}},
    {kProducers, {"delivery.timeout.ms", kInt, "120000", "0.."}},
    {kConsumers, {"enable.auto.commit", kBoolean, "true"}},
    {kProducers, {"enable.idempotence", kBoolean, "true"}},
    {kAdmins, {"enable.metrics.push", kBoolean, "false"}},
    {kProducers | kConsumers, {"enable.metrics.push", kBoolean, "true"}},
    {kConsumers, {"exclude.internal.topics", kBoolean, "true"}},
    {kConsumers, {"fetch.max.bytes", kInt, "52428800", "0.."}},
    {kConsumers, {"fetch.max.wait.ms", kInt, "500", "0.."}},
    {kConsumers, {"fetch.min.bytes", kInt, "1", "0.."}},
    {kConsumers, {"group.id", kString, std::nullopt}},
    {kConsumers, {"group.instance.id", kString, std::nullopt}},
    {kConsumers, {"group.protocol", kString, "classic", "CONSUMER|CLASSIC"}},
    {kConsumers, {"group.remote.assignor", kString, std::nullopt}},
    {kConsumers, {"heartbeat.interval.ms", kInt, "3000"}},
    {kProducers | kConsumers, {"interceptor.classes", kList, ""}},
    {kConsumers, {"internal.throw.on.fetch.stable.offset.unsupported", kBoolean, "false"}},
    {kConsumers,
     {"isolation.level", kString, "read_uncommitted", "read_committed|read_uncommitted"}},
    {kProducers, {"linger.ms", kLong, "5", "0.."}},
    {kProducers, {"max.block.ms", kLong, "60000", "0.."}},
    {kProducers, {"max.in.flight.requests.per.connection", kInt, "5", "1.."}},
    {kConsumers, {"max.partition.fetch.bytes", kInt, "1048576", "0.."}},
    {kConsumers, {"max.poll.interval.ms", kInt, "300000", "1.."}},
    {kConsumers, {"max.poll.records", kInt, "500", "1.."}},
    {kProducers, {"max.request.size", kInt, "1048576", "0.."}},
    {kAllClients, {"metadata.cluster.check.enable", kBoolean, "true"}},
    {kAllClients, {"metadata.max.age.ms", kLong, "300000", "0.."}},
    {kProducers, {"metadata.max.idle.ms", kLong, "300000", "5000.."}},
    {kAllClients, {"metadata.recovery.rebootstrap.trigger.ms", kLong, "300000", "0.."}},
    {kAllClients, {"metadata.recovery.strategy", kString, "rebootstrap", "REBOOTSTRAP|NONE"}},
    {kAllClients, {"metric.reporters", kList, "org.apache.kafka.common.metrics.JmxReporter"}},
    {kAllClients, {"metrics.num.samples", kInt, "2", "1.."}},
    {kAllClients, {"metrics.recording.level", kString, "INFO", "INFO|DEBUG|TRACE"}},
    {kAllClients, {"metrics.sample.window.ms", kLong, "30000", "0.."}},
    {kConsumers,
     {"partition.assignment.strategy", kList,
      "org.apache.kafka.clients.consumer.RangeAssignor,org.apache.kafka.clients.consumer."
      "CooperativeStickyAssignor"}},
    {kProducers, {"partitioner.adaptive.partitioning.enable", kBoolean, "true"}},
    {kProducers, {"partitioner.availability.timeout.ms", kLong, "0", "0.."}},
    {kProducers, {"partitioner.class", kClass, std::nullopt}},
    {kProducers, {"partitioner.ignore.keys", kBoolean, "false"}},
    {kProducers, {"partitioner.rack.aware", kBoolean, "false"}},
    {kProducers, {"receive.buffer.bytes", kInt, "32768", "-1.."}},
    {kAdmins | kConsumers, {"receive.buffer.bytes", kInt, "65536", "-1.."}},
    {kAllClients, {"reconnect.backoff.max.ms", kLong, "1000", "0.."}},
    {kAllClients, {"reconnect.backoff.ms", kLong, "50", "0.."}},
    {kAllClients, {"request.timeout.ms", kInt, "30000", "0.."}},
    {kAdmins | kProducers, {"retries", kInt, "2147483647", "0..2147483647"}},
    {kAllClients, {"retry.backoff.max.ms", kLong, "1000", "0.."}},
    {kAllClients, {"retry.backoff.ms", kLong, "100", "0.."}},
    {kAllClients, {"sasl.login.refresh.buffer.seconds", kShort, "300", "0..3600"}},
    {kAllClients, {"sasl.login.refresh.min.period.seconds", kShort, "60", "0..900"}},
    {kAllClients, {"sasl.login.refresh.window.factor", kDouble, "0.8", "0.5..1.0"}},
    {kAllClients, {"sasl.login.refresh.window.jitter", kDouble, "0.05", "0.0..0.25"}},
    {kAllClients, {"sasl.mechanism", kString, "GSSAPI"}},
    {kAllClients, {"sasl.oauthbearer.header.urlencode", kBoolean, "false"}},
    {kAllClients,
     {"security.protocol", kString, "PLAINTEXT", "SASL_SSL|PLAINTEXT|SSL|SASL_PLAINTEXT"}},
    {kAllClients, {"security.providers", kString, std::nullopt}},
    {kAllClients, {"send.buffer.bytes", kInt, "131072", "-1.."}},
    {kConsumers, {"session.timeout.ms", kInt, "45000"}},
    {kConsumers, {"share.acknowledgement.mode", kString, "implicit", "implicit|explicit"}},
    {kConsumers,
     {"share.acquire.mode", kString, "BATCH_OPTIMIZED", "batch_optimized|record_limit"}},
    {kAllClients, {"socket.connection.setup.timeout.max.ms", kLong, "30000"}},
    {kAllClients, {"socket.connection.setup.timeout.ms", kLong, "10000"}},
    {kProducers, {"transaction.timeout.ms", kInt, "60000"}},
    {kProducers, {"transaction.two.phase.commit.enable", kBoolean, "false"}},
    {kProducers, {"transactional.id", kString, std::nullopt}},
};

bool IsSharedWithBroker(std::string_view name) {
  constexpr std::string_view kBrokerOnly[] = {"sasl.enabled.",   "sasl.kerberos.principal.",
                                              "sasl.mechanism.", "sasl.server.",
                                              "ssl.allow.",      "ssl.client.",
                                              "ssl.principal."};
  const auto has_prefix = [name](std::string_view prefix) { return name.starts_with(prefix); };
  return (has_prefix("ssl.") || has_prefix("sasl.")) &&
         std::ranges::none_of(kBrokerOnly, has_prefix);
}

}  // namespace
}  // namespace client_keys

ClientKeys ClientKeysOf(ClientKind kind) {
  ClientKeys keys;
  for (const auto& [kinds, key] : client_keys::kRows) {
    if ((kinds & client_keys::BitOf(kind)) != 0) keys.emplace(key.name, key);
  }
  for (const server::ConfigKey& key : server::BrokerKeys()) {
    if (client_keys::IsSharedWithBroker(key.name)) keys.emplace(key.name, key);
  }
  return keys;
}

}  // namespace gneiss::tools
