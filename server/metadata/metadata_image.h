// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <unordered_map>
#include <utility>
#include <vector>

#include "protocol/base/ids.h"
#include "protocol/base/uuid.h"
#include "protocol/messages/metadata/register_broker_record.h"
#include "protocol/messages/metadata/register_controller_record.h"
#include "server/metadata/acl_table.h"
#include "server/metadata/delegation_token.h"
#include "server/metadata/scram_credential.h"
#include "server/metadata/topic_config.h"

namespace gneiss::server {

// Between the broker ids of images and those of messages.
std::vector<BrokerId> ToBrokerIds(const std::vector<std::int32_t>& ids);
std::vector<std::int32_t> ToWireIds(const std::vector<BrokerId>& brokers);

// What a node has seen of a partition's elections. It depends on the snapshot from which the node
// replayed the log, so it does not take part in comparisons.
struct ElectionHistory {
  // Each leader after this epoch took over from a leader, and was in the ISR or the ELR.
  LeaderEpoch clean_since{0};

  bool operator==(const ElectionHistory&) const { return true; }
};

struct PartitionImage {
  std::vector<BrokerId> replicas;
  std::vector<BrokerId> isr;
  BrokerId leader{-1};
  LeaderEpoch leader_epoch{0};
  std::int32_t partition_epoch = 0;
  std::vector<Uuid> directories;  // of the replicas, in their order; zero: not assigned
  // Of a reassignment that is under way: who among the replicas comes, and who is about to go.
  std::vector<BrokerId> adding_replicas;
  std::vector<BrokerId> removing_replicas;
  // Not in sync, but with every committed record (KIP-966); and who last had them when nobody has.
  std::vector<BrokerId> eligible_leader_replicas;
  std::vector<BrokerId> last_known_elr;
  bool is_recovering = false;  // its leader was elected uncleanly and has not said that it is done
  ElectionHistory history{};

  bool HasReplica(BrokerId broker) const;
  bool IsInSync(BrokerId broker) const;
  bool operator==(const PartitionImage&) const = default;
};

// A broker as its registration describes it.
struct BrokerImage {
  BrokerId id{-1};
  std::int64_t epoch = -1;  // offset of the registration
  Uuid incarnation_id;
  std::vector<protocol::RegisterBrokerRecord::BrokerEndpoint> end_points;
  std::vector<protocol::RegisterBrokerRecord::BrokerFeature> features;
  std::optional<std::string> rack;
  std::vector<Uuid> log_dirs;  // one id per log directory, in the order of log.dirs
  bool fenced = true;
  bool in_controlled_shutdown = false;
  std::vector<Uuid> cordoned_log_dirs;  // get no new partitions

  bool operator==(const BrokerImage&) const = default;
};

// Where the broker is found by those who use the listener; null: nowhere.
const protocol::RegisterBrokerRecord::BrokerEndpoint* FindEndPoint(const BrokerImage& broker,
                                                                   std::string_view listener);

struct TopicImage {
  std::string name;
  Uuid id;
  std::vector<PartitionImage> partitions;  // index = partition id

  bool operator==(const TopicImage&) const = default;
};

// A resource that carries configs: Kafka's resource type (2 topic, 4 broker, ...) and its name;
// broker "" is the cluster-wide default.
enum class ConfigResourceType : std::int8_t {
  kTopic = 2,
  kBroker = 4,
  kBrokerLogger = 8,
  kClientMetrics = 16,
  kGroup = 32,
};
using ConfigResource = std::pair<ConfigResourceType, std::string>;

// Whom a client quota binds: names by Kafka's type of entity ("user", "client-id" or "ip"), null
// for whoever has no quota of his own.
using QuotaEntity = std::map<std::string, std::optional<std::string>, std::less<>>;
using QuotaValues = std::map<std::string, double, std::less<>>;  // by name: "producer_byte_rate"

// MetadataImage is the state of the cluster at one offset of the metadata log: a fold over Kafka's
// metadata records. Handlers read it; nobody changes it.
// Threads: any (immutable once published).
class MetadataImage {
 public:
  using Topics = std::map<std::string, std::shared_ptr<const TopicImage>, std::less<>>;

  using AllConfigs = std::map<ConfigResource, ConfigMap>;
  using ClientQuotas = std::map<QuotaEntity, QuotaValues>;
  using ScramCredentials = std::map<std::pair<std::string, ScramMechanism>, ScramCredential>;
  using DelegationTokens = std::map<std::string, DelegationToken>;
  using Controllers = std::map<BrokerId, protocol::RegisterControllerRecord>;

  const Topics& topics() const { return *topics_; }  // ordered by name
  std::shared_ptr<const TopicImage> FindTopic(std::string_view name) const;
  std::shared_ptr<const TopicImage> FindTopic(const Uuid& id) const;
  // The settings made on the resource itself; empty when none.
  const ConfigMap& Configs(ConfigResourceType type, const std::string& name) const;
  const AllConfigs& all_configs() const { return *configs_; }
  const ClientQuotas& client_quotas() const { return *client_quotas_; }
  const ScramCredentials& scram_credentials() const { return *scram_credentials_; }  // by user
  std::optional<ScramCredential> FindScramCredential(const std::string& user,
                                                     ScramMechanism mechanism) const;
  const DelegationTokens& delegation_tokens() const { return *delegation_tokens_; }  // by id
  std::optional<DelegationToken> FindDelegationToken(const std::string& id) const;
  const AclTable& acls() const { return *acls_; }
  const std::map<BrokerId, BrokerImage>& brokers() const { return brokers_; }
  const BrokerImage* FindBroker(BrokerId id) const;  // null: not registered
  const Controllers& controllers() const { return *controllers_; }
  // Finalized feature levels by name, e.g. metadata.version.
  const std::map<std::string, std::int16_t>& features() const { return features_; }
  std::int16_t FeatureLevel(std::string_view name) const;  // 0: not finalized
  std::int16_t metadata_version() const;                   // the newest until one is finalized
  Offset offset() const { return offset_; }
  // The first producer id that has not been given out in a block.
  std::int64_t next_producer_id() const { return next_producer_id_; }

 private:
  friend class MetadataFold;  // builds images from records (image/metadata_fold.h)

  using TopicsById = std::unordered_map<Uuid, std::shared_ptr<const TopicImage>>;

  // Images share what did not change between them; so a change of a config copies no topics, and
  // two images with the same pointer have the same topics.
  std::shared_ptr<const Topics> topics_ = std::make_shared<const Topics>();
  std::shared_ptr<const TopicsById> topics_by_id_ = std::make_shared<const TopicsById>();
  std::shared_ptr<const AllConfigs> configs_ = std::make_shared<const AllConfigs>();
  std::shared_ptr<const ClientQuotas> client_quotas_ = std::make_shared<const ClientQuotas>();
  std::shared_ptr<const ScramCredentials> scram_credentials_ =
      std::make_shared<const ScramCredentials>();
  std::shared_ptr<const DelegationTokens> delegation_tokens_ =
      std::make_shared<const DelegationTokens>();
  std::shared_ptr<const AclTable> acls_ = std::make_shared<const AclTable>();
  std::shared_ptr<const Controllers> controllers_ = std::make_shared<const Controllers>();
  std::map<BrokerId, BrokerImage> brokers_;
  std::map<std::string, std::int16_t> features_;
  std::int64_t next_producer_id_ = 0;
  Offset offset_{-1};
};

using MetadataImagePtr = std::shared_ptr<const MetadataImage>;

// What became of one topic between two images. Never both null; the ids are equal when neither is
// (a topic that was deleted and made again shows as two changes).
struct TopicChange {
  std::shared_ptr<const TopicImage> before;  // null: created
  std::shared_ptr<const TopicImage> after;   // null: deleted
};
// Deletions first. Free when no topic changed, else one walk over both maps.
std::vector<TopicChange> ChangedTopics(const MetadataImage& before, const MetadataImage& after);

// The resources whose own settings differ, among them those of created and deleted topics.
std::vector<ConfigResource> ChangedConfigs(const MetadataImage& before, const MetadataImage& after);

// __consumer_offsets, __transaction_state, __share_group_state: clients may not write to them.
bool IsInternalTopic(std::string_view name);

}  // namespace gneiss::server
