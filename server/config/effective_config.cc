// SPDX-License-Identifier: Apache-2.0
#include "server/config/effective_config.h"

#include <algorithm>
#include <set>
#include <utility>

#include "server/base/burst_log.h"
#include "server/base/text.h"
#include "server/config/broker_config_parser.h"
#include "server/config/broker_rules.h"
#include "server/config/client_metrics_config.h"
#include "server/config/event_topics.h"
#include "server/config/log_levels.h"
#include "server/config/protective_settings.h"
#include "server/config/tiering_rules.h"
#include "server/metadata/default_replication.h"
#include "server/metadata/remote_configs.h"

namespace gneiss::server {
namespace {

constexpr std::int64_t kMsPerMinute = 60'000;
constexpr std::int64_t kMsPerHour = 3'600'000;

// A broker setting that counts where another, finer one is not set, and its unit.
struct Coarser {
  std::string_view name;
  std::string_view instead_of;
  std::int64_t unit_ms;
};
// Those of one setting in the order in which they are asked.
constexpr Coarser kCoarser[] = {
    {"log.flush.scheduler.interval.ms", "log.flush.interval.ms", 1},
    {"log.retention.hours", "log.retention.minutes", kMsPerHour},
    {"log.retention.minutes", "log.retention.ms", kMsPerMinute},
    {"log.retention.hours", "log.retention.ms", kMsPerHour},
    {"log.roll.hours", "log.roll.ms", kMsPerHour},
    {"log.roll.jitter.hours", "log.roll.jitter.ms", kMsPerHour},
};

bool IsHiddenBrokerConfig(const std::string& name) {
  return ParseLinkAlias(name) || IsRemoteStateConfig(name) || IsControllerStateConfig(name);
}

// The layers above a key's default, strongest first.
class Layers {
 public:
  Layers(const BrokerConfig& broker, const MetadataImage& image)
      : image_(image),
        node_(image.Configs(ConfigResourceType::kBroker, std::to_string(broker.node_id.value()))),
        cluster_(image.Configs(ConfigResourceType::kBroker, "")),
        file_(broker.static_values),
        adopted_(*broker.adopted),
        min_isr_source_(MinIsrSource(image)),
        default_factor_(HasDefaultReplication(image) ? image.brokers().size() : 1) {}

  std::optional<std::string_view> DefaultOf(std::string_view name) const {
    const ConfigKey* key = FindBrokerKey(name);
    if (key == nullptr) return std::nullopt;
    if (name == "default.replication.factor" && default_factor_ > 1)
      return default_factor_ == 2 ? "2" : "3";
    if (const auto adopted = adopted_.Find(name)) return adopted;
    const auto kept = name.starts_with("log.") ? KeptSetting(image_, name) : std::nullopt;
    return kept && !IsStatedIn(file_, std::string(name)) ? kept : key->default_value;
  }

  void Collect(std::string_view name, std::vector<ConfigSynonym>& out) const {
    Add(node_, name, ConfigSource::kDynamicBroker, out);
    Add(cluster_, name, ConfigSource::kDynamicDefaultBroker, out);
    Add(file_, name, ConfigSource::kStaticBroker, out);
  }

  // Every value of the broker's setting `name` by precedence, Kafka's default last. As in Kafka the
  // coarser settings are among them, but only behind `name` itself; alone they stay unsaid.
  std::vector<ConfigSynonym> Synonyms(std::string_view name) const {
    std::vector<std::string_view> names = {name};
    if (const std::string_view base = ListenerKeyBase(name); !base.empty()) names.push_back(base);
    for (const Coarser& coarser : kCoarser) {
      if (coarser.instead_of == name) names.push_back(coarser.name);
    }
    std::vector<ConfigSynonym> found;
    for (const auto& [values, source] : {std::pair(&node_, ConfigSource::kDynamicBroker),
                                         std::pair(&cluster_, ConfigSource::kDynamicDefaultBroker),
                                         std::pair(&file_, ConfigSource::kStaticBroker)}) {
      for (const std::string_view one : names) Add(*values, one, source, found);
    }
    for (const std::string_view one : names) AddDefault(one, found);
    const auto first = std::ranges::find(found, name, &ConfigSynonym::name);
    found.erase(found.begin(), first);
    // A controller of Kafka's does not say whether an operator has set it, or its first start.
    if (name == kMinIsrConfig && min_isr_source_.empty() && found.size() > 1 &&
        found[0].source == ConfigSource::kDynamicDefaultBroker &&
        ConfigInteger(*found[1].value) > ConfigInteger(*found[0].value))
      found.erase(found.begin());
    return found;
  }

  // The first coarser setting that has a value, which is told in milliseconds.
  std::optional<ConfigSynonym> InsteadOf(std::string_view name) const {
    for (const Coarser& coarser : kCoarser) {
      if (coarser.instead_of != name) continue;
      std::vector<ConfigSynonym> values;
      Collect(coarser.name, values);
      AddDefault(coarser.name, values);
      if (values.empty()) continue;
      const std::int64_t value = ConfigInteger(*values.front().value);
      values.front().value = std::to_string(value < 0 ? -1 : value * coarser.unit_ms);  // -1: none
      return values.front();
    }
    return std::nullopt;
  }

  bool HasDefaultMinIsr() const {
    return min_isr_source_ == kMinIsrOfDefault && !node_.contains(kMinIsrConfig);
  }

  // Whether a finer setting was changed at run time: Kafka then forgets the coarser one's value.
  bool IsForgotten(std::string_view name) const {
    return std::ranges::any_of(kCoarser, [&](const Coarser& coarser) {
      const std::string finer(coarser.instead_of);
      return coarser.name == name && (node_.contains(finer) || cluster_.contains(finer));
    });
  }

  // Names that were set and that Kafka's table of settings does not have.
  std::set<std::string_view> Unlisted() const {
    std::set<std::string_view> names;
    for (const ConfigMap* values : {&node_, &cluster_, &file_}) {
      for (const auto& [name, value] : *values) {
        if (IsHiddenBrokerConfig(name)) continue;
        if (FindBrokerKey(name) == nullptr) names.insert(name);
      }
    }
    return names;
  }

 private:
  static void Add(const ConfigMap& values, std::string_view name, ConfigSource source,
                  std::vector<ConfigSynonym>& out) {
    const auto it = values.find(std::string(name));
    if (it != values.end()) out.push_back({std::string(name), it->second, source});
  }
  void AddDefault(std::string_view name, std::vector<ConfigSynonym>& out) const {
    if (const auto value = DefaultOf(name))
      out.push_back({std::string(name), std::string(*value), ConfigSource::kDefault});
  }

  const MetadataImage& image_;
  const ConfigMap& node_;
  const ConfigMap& cluster_;
  const ConfigMap& file_;
  const AdoptedDefaults& adopted_;
  const std::string_view min_isr_source_;
  const std::size_t default_factor_;
};

// A resource's own values and where they are said to come from.
struct Overrides {
  const ConfigMap& values;
  ConfigSource source;
};

std::vector<ConfigSynonym> Synonyms(const ConfigKey& key, const Layers& layers,
                                    const Overrides& overrides) {
  std::vector<ConfigSynonym> found;
  if (const auto it = overrides.values.find(std::string(key.name)); it != overrides.values.end()) {
    found.push_back({it->first, CanonicalConfigValue(key, it->second), overrides.source});
  }
  if (key.broker_name.empty()) return found;
  for (ConfigSynonym& synonym : layers.Synonyms(key.broker_name)) {
    found.push_back(std::move(synonym));
  }
  // Some settings of groups have a broker's name but can be set nowhere but in a group.
  if (FindBrokerKey(key.broker_name) == nullptr && key.default_value) {
    found.push_back(
        {std::string(key.broker_name), std::string(*key.default_value), ConfigSource::kDefault});
  }
  return found;
}

std::vector<ConfigSynonym> TopicSynonyms(const ConfigKey& key, const Layers& layers,
                                         const ConfigMap& overrides) {
  return Synonyms(key, layers, {overrides, ConfigSource::kTopic});
}

std::vector<ConfigSynonym> GroupSynonyms(const ConfigKey& key, const Layers& layers,
                                         const ConfigMap& overrides) {
  return Synonyms(key, layers, {overrides, ConfigSource::kGroup});
}

// What is in force where a key has no synonym.
std::optional<std::string> DefaultValue(const ConfigKey& key, const Layers& layers) {
  if (const auto coarser = layers.InsteadOf(key.broker_name)) return coarser->value;
  if (!key.default_value) return std::nullopt;
  return std::string(*key.default_value);
}

// `otherwise` is the value where there are no synonyms.
ConfigEntry MakeEntry(const ConfigKey& key, std::vector<ConfigSynonym> synonyms,
                      std::optional<std::string> otherwise = std::nullopt) {
  ConfigEntry entry;
  entry.name = key.name;
  entry.type = key.type;
  entry.read_only = !key.dynamic;
  entry.sensitive = IsSensitive(key);
  entry.documentation = key.documentation;
  if (synonyms.empty()) {
    entry.value = std::move(otherwise);
  } else {
    entry.value = CanonicalConfigValue(key, *synonyms.front().value);
    entry.source = synonyms.front().source;
  }
  entry.synonyms = std::move(synonyms);
  if (entry.sensitive) {
    entry.value.reset();
    for (ConfigSynonym& synonym : entry.synonyms) synonym.value.reset();
  }
  return entry;
}

records::Codec CodecNamed(std::string_view name) {
  if (name == "gzip") return records::Codec::kGzip;
  if (name == "snappy") return records::Codec::kSnappy;
  if (name == "lz4") return records::Codec::kLz4;
  if (name == "zstd") return records::Codec::kZstd;
  return records::Codec::kNone;  // "uncompressed"
}

// "*", or elements partition:broker; what the schema has refused is not here.
ThrottledPartitions ThrottledIn(const std::string& text, BrokerId self) {
  ThrottledPartitions throttled;
  for (const std::string_view element : SplitList(text)) {
    if (element == "*") throttled.all = true;
    const std::vector<std::string_view> replica = Split(element, ':');
    if (replica.size() != 2) continue;
    const auto partition = ParseNumber<std::int32_t>(replica[0]);
    if (partition && ParseNumber<std::int32_t>(replica[1]) == self.value()) {
      throttled.some.emplace_back(*partition);
    }
  }
  return throttled;
}

// Reads one key's value in force; every key asked for is in the table.
class TopicValues {
 public:
  TopicValues(const Layers& layers, const ConfigMap& overrides)
      : layers_(layers), overrides_(overrides) {}

  std::string Text(std::string_view name) const {
    const ConfigKey* key = FindTopicKey(name);
    std::vector<ConfigSynonym> synonyms = TopicSynonyms(*key, layers_, overrides_);
    if (synonyms.empty()) return DefaultValue(*key, layers_).value_or("");
    return std::string(Trim(*synonyms.front().value));
  }
  // Whether the topic or the broker has been given a value. A coarser setting does not count:
  // log.flush.scheduler.interval.ms is in many files that do not mean to opt out of fsync.
  bool IsStated(std::string_view name) const {
    const std::vector<ConfigSynonym> synonyms =
        TopicSynonyms(*FindTopicKey(name), layers_, overrides_);
    return !synonyms.empty() && synonyms.front().source != ConfigSource::kDefault;
  }
  bool HasDefaultMinIsr() const {
    return layers_.HasDefaultMinIsr() && !overrides_.contains(kMinIsrConfig);
  }
  std::int64_t Long(std::string_view name) const { return ConfigInteger(Text(name)); }
  // Of a setting that only the broker has.
  std::int64_t BrokerLong(std::string_view name) const {
    std::vector<ConfigSynonym> given;
    layers_.Collect(name, given);
    const std::string_view otherwise = *layers_.DefaultOf(name);
    return ConfigInteger(given.empty() ? otherwise : std::string_view(*given.front().value));
  }
  std::int32_t Int(std::string_view name) const { return static_cast<std::int32_t>(Long(name)); }

 private:
  const Layers& layers_;
  const ConfigMap& overrides_;
};

void ReadTiering(const TopicValues& values, TopicConfig& config) {
  const auto read = [&](const char* name, std::int64_t derives, std::int64_t from) {
    const std::int64_t value = values.Long(name);
    return value == derives ? from : value;
  };
  config.remote_copy_disable = ConfigBoolean(values.Text("remote.log.copy.disable"));
  config.local_retention_bytes = read("local.retention.bytes", -2, config.retention_bytes);
  config.local_retention_ms = read("local.retention.ms", -2, config.retention_ms);
  config.copy_lag_bytes = read("remote.copy.lag.bytes", -1, config.local_retention_bytes);
  config.copy_lag_ms = read("remote.copy.lag.ms", -1, config.local_retention_ms);
}

SchemaValidation ReadSchemaValidation(const ConfigMap& overrides, const std::string& prefix) {
  const auto enabled = overrides.find(prefix + "schema.validation");
  if (enabled == overrides.end() || !ConfigBoolean(enabled->second)) return {};
  const auto strategy = overrides.find(prefix + "subject.name.strategy");
  if (strategy == overrides.end() || !strategy->second.contains("RecordName"))
    return {.enabled = true};
  return {.enabled = true,
          .strategy = strategy->second.contains("TopicRecordName")
                          ? SubjectNameStrategy::kTopicRecordName
                          : SubjectNameStrategy::kRecordName};
}

}  // namespace

BrokerConfig ResolveBrokerConfig(const BrokerConfig& broker, const MetadataImage& image) {
  BrokerConfig config = broker;
  if (const auto cleans = broker.adopted->Find("log.cleaner.enable"))
    config.log_cleaner_enable = ConfigBoolean(*cleans);
  // Values that were set at a controller have been checked only one by one.
  const auto in_force = [&](std::string_view name) {
    return BrokerSettingIfGiven(broker, image, name)
        .value_or(std::string(FindBrokerKey(name)->default_value.value_or("")));
  };
  if (const Status valid = broker.quorum ? CheckBrokerRules(in_force) : Status(); !valid) {
    LOG_BURST(ERROR, "ignoring the dynamic configs of connections and log cleaner")
        << " error=\"" << valid.error().detail << '"';
    return config;
  }
  ReadDynamicSettings(image.Configs(ConfigResourceType::kBroker, ""), config);
  const ConfigMap& own =
      image.Configs(ConfigResourceType::kBroker, std::to_string(broker.node_id.value()));
  ReadDynamicSettings(own, config);
  if (auto listeners = ListenersWith(broker, own)) config.listeners = std::move(*listeners);
  return config;
}

std::chrono::minutes OffsetsRetentionOf(const BrokerConfig& broker) {
  const auto adopted = broker.adopted->Find("offsets.retention.minutes");
  return adopted ? std::chrono::minutes(ConfigInteger(*adopted)) : broker.offsets_retention;
}

std::chrono::milliseconds TransactionalIdExpirationOf(const BrokerConfig& broker) {
  const auto adopted = broker.adopted->Find("transactional.id.expiration.ms");
  return adopted ? std::chrono::milliseconds(ConfigInteger(*adopted))
                 : broker.transactional_id_expiration;
}

std::string BrokerSettingInForce(const BrokerConfig& broker, const MetadataImage& image,
                                 std::string_view name) {
  const std::vector<ConfigSynonym> found = Layers(broker, image).Synonyms(name);
  // Only Kafka's settings have their default among them.
  return found.empty() ? std::string(BrokerKeyOf(name).default_value.value_or(""))
                       : *found.front().value;
}

std::optional<std::string> BrokerSettingIfGiven(const BrokerConfig& broker,
                                                const MetadataImage& image, std::string_view name) {
  std::vector<ConfigSynonym> given;
  Layers(broker, image).Collect(name, given);
  return given.empty() ? std::nullopt : given.front().value;
}

TopicConfig ResolveTopicConfig(const BrokerConfig& broker, const MetadataImage& image,
                               const ConfigMap& overrides) {
  const Layers layers(broker, image);
  const TopicValues values(layers, overrides);
  TopicConfig config;
  const auto event_topic_long = [&](const char* name) {
    const auto own = EventTopicDefault(overrides, name);
    return own ? ConfigInteger(*own) : values.Long(name);
  };
  const std::string policy(
      EventTopicDefault(overrides, "cleanup.policy").value_or(values.Text("cleanup.policy")));
  const std::vector<std::string_view> policies = SplitList(policy);
  config.cleanup_delete = Contains(policies, "delete");
  config.cleanup_compact = Contains(policies, "compact");
  const std::string compression = values.Text("compression.type");
  config.keep_producer_codec = compression == "producer";
  config.codec = CodecNamed(compression);
  config.gzip_level = values.Int("compression.gzip.level");
  config.lz4_level = values.Int("compression.lz4.level");
  config.zstd_level = values.Int("compression.zstd.level");
  config.delete_retention_ms = values.Long("delete.retention.ms");
  config.events = ReadEventConfig(overrides);
  config.flush_messages = event_topic_long("flush.messages");
  // Kafka lets log.flush.interval.ms be negative: always due.
  config.flush_ms = std::max<std::int64_t>(values.Long("flush.ms"), 0);
  config.syncs_appends = !values.IsStated("flush.messages") && !values.IsStated("flush.ms");
  config.max_compaction_lag_ms = values.Long("max.compaction.lag.ms");
  config.max_decompressed_message_bytes = values.Int("max.decompressed.message.bytes");
  config.max_message_bytes = values.Int("max.message.bytes");
  config.timestamp_after_max_ms = values.Long("message.timestamp.after.max.ms");
  config.timestamp_before_max_ms = values.Long("message.timestamp.before.max.ms");
  config.timestamp_type = values.Text("message.timestamp.type") == "LogAppendTime"
                              ? records::TimestampType::kLogAppendTime
                              : records::TimestampType::kCreateTime;
  config.min_cleanable_dirty_ratio = ConfigDouble(values.Text("min.cleanable.dirty.ratio"));
  config.min_compaction_lag_ms = values.Long("min.compaction.lag.ms");
  config.min_insync_replicas = values.Int(kMinIsrConfig);
  config.has_default_min_isr = values.HasDefaultMinIsr();
  config.retention_bytes = event_topic_long("retention.bytes");
  config.retention_ms = values.Long("retention.ms");
  const bool has_bucket = HasTieredStorage(broker) && HasRemoteOwner(image);
  config.remote_storage = has_bucket && WantsTiering(overrides);
  config.remote_backup = has_bucket && ConfigBoolean(values.Text(kRemoteBackupConfig));
  config.remote_detached = has_bucket && IsDetachedFromBucket(image);
  config.has_remote_source = has_bucket && overrides.contains(kRemoteSourceConfig);
  config.is_being_replaced = has_bucket && overrides.contains(kRemoteReplacingConfig);
  if (has_bucket) config.remote_delete_delay_ms = values.Long("gneiss.remote.delete.delay.ms");
  if (values.Text("gneiss.storage.compression") == "zstd")
    config.storage_compression_lag_ms = values.Long("gneiss.storage.compression.lag.ms");
  config.tier_epoch = TierEpochOf(overrides);
  if (WantsTiering(overrides)) ReadTiering(values, config);
  config.segment_bytes = values.Int(
      overrides.contains("internal.segment.bytes") ? "internal.segment.bytes" : "segment.bytes");
  config.segment_ms = values.Long("segment.ms");
  config.leader_throttled =
      ThrottledIn(values.Text("leader.replication.throttled.replicas"), broker.node_id);
  config.follower_throttled =
      ThrottledIn(values.Text("follower.replication.throttled.replicas"), broker.node_id);
  config.link = ReadTopicLink(overrides);
  config.key_schema = ReadSchemaValidation(overrides, "confluent.key.");
  config.value_schema = ReadSchemaValidation(overrides, "confluent.value.");
  config.producer_id_expiration_ms = values.BrokerLong("producer.id.expiration.ms");
  return config;
}

bool AllowsUncleanElection(const BrokerConfig& broker, const MetadataImage& image,
                           const std::string& topic) {
  const Layers layers(broker, image);
  const TopicValues values(layers, image.Configs(ConfigResourceType::kTopic, topic));
  return ConfigBoolean(values.Text("unclean.leader.election.enable"));
}

std::vector<ConfigEntry> DescribeTopicConfigs(const BrokerConfig& broker,
                                              const MetadataImage& image,
                                              const ConfigMap& overrides, std::size_t replicas) {
  const Layers layers(broker, image);
  const bool needs_one_replica = replicas < std::size_t{kDefaultReplicationFactor} &&
                                 TopicValues(layers, overrides).HasDefaultMinIsr();
  std::vector<ConfigEntry> entries;
  entries.reserve(TopicKeys().size());
  for (const ConfigKey& key : TopicKeys()) {
    if (const auto own = key.name == kMinIsrConfig && needs_one_replica
                             ? "1"
                             : EventTopicDefault(overrides, key.name)) {
      entries.push_back(
          MakeEntry(key, {{std::string(key.name), std::string(*own), ConfigSource::kDefault}}));
      continue;
    }
    entries.push_back(
        MakeEntry(key, TopicSynonyms(key, layers, overrides), DefaultValue(key, layers)));
  }
  for (const ConfigKey& key : GneissTopicKeys()) {
    if (!overrides.contains(std::string(key.name)) || key.name == kRemoteEpochConfig ||
        key.name == kOwnRetentionConfig || key.name == kReplicationConfig ||
        key.name == kAutoCreatedConfig)
      continue;
    entries.push_back(MakeEntry(key, TopicSynonyms(key, layers, overrides)));
  }
  return entries;
}

std::vector<ConfigEntry> DescribeNewTopic(const BrokerConfig& broker, const MetadataImage& image,
                                          const ConfigMap& overrides, std::size_t replicas) {
  const Layers layers(broker, image);
  std::vector<ConfigEntry> entries = DescribeTopicConfigs(broker, image, overrides, replicas);
  for (ConfigEntry& entry : entries) {
    if (!entry.synonyms.empty()) continue;
    const auto coarser = layers.InsteadOf(FindTopicKey(entry.name)->broker_name);
    if (coarser) entry.source = coarser->source;
  }
  return entries;
}

std::vector<ConfigEntry> DescribeBrokerConfigs(const BrokerConfig& broker,
                                               const MetadataImage& image) {
  const Layers layers(broker, image);
  std::vector<ConfigEntry> entries;
  entries.reserve(BrokerKeys().size());
  for (const ConfigKey& key : BrokerKeys()) {
    ConfigEntry& entry = entries.emplace_back(MakeEntry(key, layers.Synonyms(key.name)));
    if (layers.IsForgotten(key.name)) entry.value = key.default_value;
  }
  for (const std::string_view name : layers.Unlisted()) {
    const ConfigKey internal{.name = name,
                             .dynamic = false};  // shown as text: it was not validated
    entries.push_back(
        MakeEntry(IsInternalBrokerKey(name) ? internal : BrokerKeyOf(name), layers.Synonyms(name)));
  }
  return entries;
}

std::vector<ConfigEntry> DescribeClusterDefaults(const MetadataImage& image) {
  std::vector<ConfigEntry> entries;
  for (const auto& [name, value] : image.Configs(ConfigResourceType::kBroker, "")) {
    if (IsHiddenBrokerConfig(name)) continue;
    entries.push_back(
        MakeEntry(BrokerKeyOf(name), {{name, value, ConfigSource::kDynamicDefaultBroker}}));
  }
  return entries;
}

std::vector<ConfigEntry> DescribeGroupConfigs(const BrokerConfig& broker,
                                              const MetadataImage& image,
                                              const std::string& group) {
  const Layers layers(broker, image);
  const ConfigMap& overrides = image.Configs(ConfigResourceType::kGroup, group);
  std::vector<ConfigEntry> entries;
  entries.reserve(GroupKeys().size());
  for (const ConfigKey& key : GroupKeys()) {
    entries.push_back(
        MakeEntry(key, GroupSynonyms(key, layers, overrides), DefaultValue(key, layers)));
  }
  for (const ConfigKey& key : InternalGroupKeys()) {
    if (overrides.contains(std::string(key.name)))
      entries.push_back(MakeEntry(key, GroupSynonyms(key, layers, overrides)));
  }
  return entries;
}

std::string GroupConfigInForce(const BrokerConfig& broker, const MetadataImage& image,
                               const std::string& group, std::string_view name) {
  const Layers layers(broker, image);
  const ConfigMap& overrides = image.Configs(ConfigResourceType::kGroup, group);
  return *GroupSynonyms(*FindGroupKey(name), layers, overrides).front().value;
}

std::vector<ConfigEntry> DescribeClientMetrics(const ConfigMap& overrides) {
  std::vector<ConfigEntry> entries;
  for (const ConfigKey& key : ClientMetricsKeys()) {
    std::vector<ConfigSynonym> synonyms;
    if (const auto it = overrides.find(std::string(key.name)); it != overrides.end()) {
      synonyms.push_back({it->first, it->second, ConfigSource::kClientMetrics});
    }
    entries.push_back(
        MakeEntry(key, std::move(synonyms), std::string(key.default_value.value_or(""))));
  }
  return entries;
}

std::vector<ConfigEntry> DescribeLoggers() {
  ConfigEntry root;
  root.name = kRootLogger;
  root.value = RootLogLevel();
  root.source = ConfigSource::kLogger;
  root.type = ConfigType::kUnknown;
  return {root};
}

}  // namespace gneiss::server
