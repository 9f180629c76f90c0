// SPDX-License-Identifier: Apache-2.0
#include "server/config/config_schema.h"

namespace gneiss::server {
namespace {

constexpr ConfigKey kUpstreamKeys[] = {
    {"upstream.bootstrap.servers", ConfigType::kList, std::nullopt, "", !kDynamic, "",
     "Brokers of the upstream cluster, as host:port"},
    {"upstream.cache.max.bytes", ConfigType::kLong, "-1", "-1..", !kDynamic, "",
     "Size of all caches on a broker; -1: a quarter of the smallest data volume"},
    {"upstream.cache.retention.ms", ConfigType::kLong, "-1", "-1..", !kDynamic, "",
     "Age of the oldest records in a cache that is not compacted; -1: as upstream"},
    {"upstream.cache.topics", ConfigType::kString, std::nullopt, "", !kDynamic, "",
     "Pattern of topics to cache; all if no topic pattern is set"},
    {"upstream.cache.whole.partitions", ConfigType::kBoolean, "false", "", !kDynamic, "",
     "Whether caches hold whole partitions, without a size limit"},
    {"upstream.forward.topics", ConfigType::kString, std::nullopt, "", !kDynamic, "",
     "Pattern of topics to store and forward"},
    {"upstream.groups", ConfigType::kString, ".*", "", !kDynamic, "",
     "Pattern of groups whose committed offsets are taken from upstream"},
    {"upstream.max.request.size", ConfigType::kInt, "1000000", "4096..", !kDynamic, "",
     "Largest Produce request to upstream; a larger batch is sent alone"},
    {"upstream.mirror.topics", ConfigType::kString, std::nullopt, "", !kDynamic, "",
     "Pattern of topics to mirror"},
    {"upstream.proxy.enable", ConfigType::kBoolean, "false", "", !kDynamic, "",
     "Relay all requests to upstream and store nothing, as --proxy"},
    {"upstream.proxy.node.ids", ConfigType::kString, std::nullopt, "", !kDynamic, "",
     "Upstream's node ids, such as 0-11, whose ports follow the listener's; else free ports"},
    {"upstream.proxy.request.log", ConfigType::kString, std::nullopt, "", !kDynamic, "",
     "A file, or stdout, that gets a JSON line for each relayed request"},
    {"upstream.proxy.sni.host", ConfigType::kString, std::nullopt, "", !kDynamic, "",
     "Host name with {id}, by which a TLS listener serves all brokers on one port"},
    {"upstream.read.only", ConfigType::kBoolean, "false", "", !kDynamic, "",
     "Reject writes to caches and mirrors, and through --proxy"},
    {"upstream.refresh.ms", ConfigType::kInt, "30000", "1..", !kDynamic, "",
     "How often topics, configs and committed offsets are read from upstream"},
    {"upstream.sasl.jaas.config", ConfigType::kPassword, std::nullopt, "", !kDynamic, "",
     "Login module with the credentials for upstream"},
    {"upstream.sasl.kerberos.service.name", ConfigType::kString, std::nullopt, "", !kDynamic, "",
     "First component of upstream's Kerberos principals; else kafka"},
    {"upstream.sasl.mechanism", ConfigType::kString, std::nullopt,
     "PLAIN|SCRAM-SHA-256|SCRAM-SHA-512|OAUTHBEARER|GSSAPI", !kDynamic, "",
     "SASL mechanism for upstream"},
    {"upstream.sasl.oauthbearer.header.urlencode", ConfigType::kBoolean, "false", "", !kDynamic, "",
     "URL-encode the client id and secret for the token endpoint"},
    {"upstream.sasl.oauthbearer.token.endpoint.url", ConfigType::kString, std::nullopt, "",
     !kDynamic, "", "Where OAUTHBEARER gets the token for upstream"},
    {"upstream.security.protocol", ConfigType::kString, "PLAINTEXT", "", !kDynamic, "",
     "PLAINTEXT, SSL, SASL_PLAINTEXT or SASL_SSL"},
};

}  // namespace

std::span<const ConfigKey> UpstreamKeys() { return kUpstreamKeys; }

}  // namespace gneiss::server
