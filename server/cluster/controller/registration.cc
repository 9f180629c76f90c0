// SPDX-License-Identifier: Apache-2.0
#include "server/cluster/controller/registration.h"

#include <algorithm>
#include <cstdint>
#include <iterator>
#include <string>
#include <utility>

#include "server/cluster/controller/features.h"
#include "server/cluster/controller/min_isr_plan.h"
#include "server/cluster/controller/update_features_plan.h"
#include "server/config/listener_settings.h"

namespace gneiss::server {
namespace {

void AppendUsers(const BrokerConfig& config, std::vector<MetadataRecord>& records) {
  for (const ScramUser& user : config.first_scram_users) {
    records.emplace_back(ScramRecord(user.name, user.mechanism, user.credential));
  }
}

protocol::RegisterBrokerRecord Registration(const BrokerConfig& config, Offset at,
                                            std::vector<Uuid> log_dirs) {
  protocol::RegisterBrokerRecord record;
  record.broker_id = config.node_id.value();
  record.incarnation_id = Uuid::Random();
  record.broker_epoch = at.value();  // Kafka's rule: the offset of the registration
  record.rack = config.rack;
  record.fenced = false;
  const auto& listeners =
      config.advertised_listeners.empty() ? config.listeners : config.advertised_listeners;
  for (const ListenerConfig& listener : listeners) {
    auto& end_point = record.end_points.emplace_back();
    end_point.name = listener.name;
    end_point.host = listener.host;
    end_point.port = listener.port;
    end_point.security_protocol = static_cast<std::int16_t>(listener.protocol);
  }
  for (const Feature& known : kFeatures) {
    auto& feature = record.features.emplace_back();
    feature.name = std::string(known.name);
    feature.min_supported_version = known.min;
    feature.max_supported_version = known.max;
  }
  // The ids that directories have stay theirs; new ones come behind.
  log_dirs.resize(config.log_dirs.size());
  for (Uuid& id : log_dirs) {
    if (id.IsZero()) id = Uuid::Random();
  }
  record.log_dirs = std::move(log_dirs);
  return record;
}

}  // namespace

std::vector<MetadataRecord> BootstrapRecords(const BrokerConfig& config,
                                             std::map<std::string, std::int16_t> levels) {
  std::vector<MetadataRecord> records;
  const auto append = [&](std::string_view name, std::int16_t by_default) {
    protocol::FeatureLevelRecord record;
    record.name = name;
    record.feature_level = levels.try_emplace(record.name, by_default).first->second;
    if (record.feature_level > 0) records.emplace_back(record);
    return record.feature_level;
  };
  // First, since it says how to read the rest.
  const std::int16_t version = append(kMetadataVersionFeature, kMetadataVersion);
  const std::string elr(kEligibleLeaderReplicasFeature);
  if (version < kElrRecordsSince) levels[elr] = 0;
  for (const Feature& feature : QuorumFeatures()) {
    if (feature.name == kMetadataVersionFeature || feature.name == kKraftVersionFeature) continue;
    append(feature.name, BootstrapLevel(feature, version));
  }
  std::ranges::move(config.quorum ? BootstrapMinIsr(config, levels[elr] > 0)
                                  : EligibleLeaderConfigs(MetadataImage(), config),
                    std::back_inserter(records));
  if (version >= kScramSince) AppendUsers(config, records);
  return records;
}

Result<std::vector<MetadataRecord>> RegistrationRecords(const MetadataImage& image,
                                                        const BrokerConfig& config,
                                                        Offset log_end) {
  std::vector<MetadataRecord> records;
  if (image.brokers().empty()) {
    records = BootstrapRecords(config, {});
    const Offset at = log_end + static_cast<std::int64_t>(records.size());
    records.emplace_back(Registration(config, at, {}));
    return records;
  }
  const auto self = image.brokers().find(config.node_id);
  if (self == image.brokers().end()) {
    const BrokerId owner = image.brokers().begin()->first;
    return Fail(Errc::kInvalidArgument, "the data directory belongs to node " +
                                            std::to_string(owner.value()) + ", but node.id is " +
                                            std::to_string(config.node_id.value()) +
                                            ": set node.id=" + std::to_string(owner.value()) +
                                            " or name another data directory");
  }
  const BrokerImage& known = self->second;
  if (known.rack != config.rack || known.log_dirs.size() != config.log_dirs.size()) {
    records.emplace_back(Registration(config, log_end, known.log_dirs));
  }
  if (image.scram_credentials().empty() &&
      TakeOnlyScramUsers(config.listeners, config.static_values)) {
    AppendUsers(config, records);  // for nobody could log in to make the first one
  }
  return records;
}

}  // namespace gneiss::server
