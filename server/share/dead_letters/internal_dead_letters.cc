// SPDX-License-Identifier: Apache-2.0
#include "server/share/dead_letters/internal_dead_letters.h"

#include <algorithm>
#include <limits>
#include <optional>
#include <set>
#include <utility>

#include "server/base/dead_letter_topics.h"
#include "server/base/internal_topic_names.h"
#include "server/base/text.h"
#include "server/cluster/controller/features.h"
#include "server/cluster/controller/internal_topics.h"
#include "server/config/effective_config.h"
#include "server/metadata/default_replication.h"
#include "server/security/authorizer/access_rules.h"

namespace gneiss::server {
namespace {

// Someone whom the ACLs on the topic's own name admit, and those of its source do not.
std::optional<std::string> FindReaderByNameOnly(const AuthorizerConfig& config,
                                                const AclTable& acls, const std::string& topic) {
  std::set<std::pair<std::string, std::string>> askers = {{std::string(kEveryPrincipal), ""}};
  acls.VisitAll([&askers](const AclResource&, const AclTable::Entries& entries) {
    for (const AclTable::Entry& entry : entries)
      askers.emplace(entry.rule.principal, entry.rule.host.substr(0, entry.rule.host.find('/')));
  });
  for (const auto& [principal, host] : askers) {
    const AccessRules rules(config, &acls, {principal, host});
    if (rules.MayByName(AclOperation::kRead, AclResourceType::kTopic, topic) &&
        !rules.May(AclOperation::kRead, AclResourceType::kTopic, topic))
      return principal;
  }
  return std::nullopt;
}

}  // namespace

protocol::CreateTopicsRequest::CreatableTopic NewInternalDeadLetterTopic(
    const BrokerConfig& config, const MetadataImage& image, const std::string& source) {
  const ConfigMap& overrides = image.Configs(ConfigResourceType::kTopic, source);
  const TopicConfig kept = ResolveTopicConfig(config, image, overrides);
  const std::int64_t retention_ms = kept.cleanup_delete && kept.retention_ms >= 0
                                        ? std::max(kept.retention_ms, TopicConfig().retention_ms)
                                        : -1;
  auto topic = InternalTopic(config, image, kShareStateTopic).value();
  topic.name = InternalDeadLetterTopic(source);
  topic.num_partitions = 1;
  std::erase_if(topic.configs, [](const auto& one) {
    return one.name != kMinIsrConfig && one.name != kReplicationConfig;
  });
  ConfigMap configs = {
      {"cleanup.policy", "delete"},
      {"compression.type", "producer"},
      {"max.message.bytes", std::to_string(std::numeric_limits<std::int32_t>::max())},
      {"message.timestamp.type", "LogAppendTime"},
      {"retention.bytes", "-1"},
      {"retention.ms", std::to_string(retention_ms)},
      {"segment.bytes", std::to_string(TopicConfig().segment_bytes)}};
  if (const auto backup = overrides.find("gneiss.remote.backup"); backup != overrides.end())
    configs.insert(*backup);
  for (const auto& [name, value] : configs) topic.configs.push_back({name, value});
  return topic;
}

Status CheckInternalDeadLetterTopic(const BrokerConfig& config, const MetadataImage& image,
                                    const TopicImage& topic) {
  const TopicConfig settings =
      ResolveTopicConfig(config, image, image.Configs(ConfigResourceType::kTopic, topic.name));
  if (settings.cleanup_compact) return Fail(Errc::kInvalidArgument, "needs cleanup.policy=delete");
  if (!config.authorizer.enabled || !config.quorum) return {};
  for (const PartitionImage& partition : topic.partitions) {
    for (const BrokerId id : partition.replicas) {
      const BrokerImage* const broker = image.FindBroker(id);
      if (broker == nullptr || SupportedRange(*broker, kDeadLetterAclsFeature).max > 0) continue;
      const auto reader = FindReaderByNameOnly(config.authorizer, image.acls(), topic.name);
      if (!reader) return {};
      return Fail(Errc::kInvalidArgument,
                  "broker " + std::to_string(id.value()) +
                      " does not apply the ACLs of the source topic to it, and would let " +
                      Quotable(*reader) +
                      " read it: upgrade that broker, or give this topic the ACLs of its source");
    }
  }
  return {};
}

}  // namespace gneiss::server
