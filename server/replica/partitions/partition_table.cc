// SPDX-License-Identifier: Apache-2.0
#include "server/replica/partitions/partition_table.h"

#include <glog/logging.h>

#include <algorithm>
#include <functional>
#include <map>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "engine/api/bucket.h"
#include "engine/api/engine.h"
#include "protocol/base/mutex.h"
#include "server/base/burst_log.h"
#include "server/base/dead_letter_topics.h"
#include "server/config/broker_config.h"
#include "server/config/effective_config.h"
#include "server/config/event_topics.h"
#include "server/metadata/lost_replicas.h"
#include "server/metadata/metadata_image.h"
#include "server/metadata/metadata_recovery.h"
#include "server/metadata/metadata_source.h"
#include "server/replica/health/replica_plan.h"
#include "server/replica/partitions/cache_limit.h"
#include "server/replica/partitions/copied_transactions.h"
#include "server/replica/partitions/log_role.h"
#include "server/replica/partitions/partition_index.h"
#include "server/replica/partitions/replica_roles.h"
#include "server/replica/partitions/tier_gate.h"

namespace gneiss::server {
namespace {

// Index = partition id. Null: it is not here, or its log did not open.
using Partitions = std::vector<PartitionPtr>;

engine::LogConfig LogConfigOf(const std::string& name, const TopicConfig& topic,
                              const PartitionImage& partition) {
  engine::LogConfig config;
  // The log start offset of a copy follows upstream's.
  config.cleanup_delete = topic.cleanup_delete && !topic.link.IsCopy();
  config.cleanup_compact = topic.cleanup_compact;
  config.retention_ms = topic.retention_ms;
  config.retention_bytes = topic.retention_bytes;
  config.segment_ms = topic.segment_ms;
  // internal.segment.bytes must not split a shared store into millions of files. Tests set it to
  // see compaction at once.
  config.segment_bytes = std::max(topic.segment_bytes, 1 << 20);
  const bool has_tiny_segments = topic.segment_bytes < config.segment_bytes;
  config.delete_retention_ms = topic.delete_retention_ms;
  // Of groups only the last state counts, and what lies there makes the next start longer.
  config.min_dirty_ms = IsInternalTopic(name) || has_tiny_segments ? 0 : topic.segment_ms;
  config.min_compaction_lag_ms = topic.min_compaction_lag_ms;
  config.max_compaction_lag_ms = topic.max_compaction_lag_ms;
  config.min_cleanable_dirty_ratio = topic.min_cleanable_dirty_ratio;
  config.flush_messages = topic.flush_messages;
  config.compression_lag_ms = topic.storage_compression_lag_ms;
  config.flush_ms = topic.flush_ms;
  config.syncs_appends = topic.syncs_appends;
  config.producer_id_expiration_ms = topic.producer_id_expiration_ms;
  // On followers too: any of them may be the leader when the replica returns.
  config.keeps_tombstones =
      topic.cleanup_compact && partition.isr.size() < partition.replicas.size();
  config.uses_keep_from = topic.link.IsForward();
  config.has_event_config = topic.events.is_any_set;
  if (topic.events.delay_target) {
    config.key_use = engine::KeyUse::kTimers;
  } else if (topic.events.has_conditions) {
    config.key_use = topic.cleanup_compact ? engine::KeyUse::kConditions : engine::KeyUse::kHistory;
  }
  config.is_mirrored = topic.link.IsCopy();
  config.clean_since = partition.history.clean_since;
  config.tier_epoch = topic.tier_epoch;
  if (topic.remote_storage && !IsInternalTopic(name)) {
    config.tiering = topic.remote_copy_disable ? engine::Tiering::kNoUploads : engine::Tiering::kOn;
    config.local_retention_ms = topic.local_retention_ms;
    config.local_retention_bytes = topic.local_retention_bytes;
    config.copy_lag_ms = topic.copy_lag_ms;
    config.copy_lag_bytes = topic.copy_lag_bytes;
    config.cleanup_compact = false;  // the broker's default may have changed since the validation
  }
  return config;
}

// Internal dead letters stay at least as long as the records of their source.
TopicConfig ResolveWithDeadLetterRetention(const BrokerConfig& broker, const MetadataImage& image,
                                           const std::string& name) {
  TopicConfig config =
      ResolveTopicConfig(broker, image, image.Configs(ConfigResourceType::kTopic, name));
  const auto source = image.FindTopic(SourceOfDeadLetterTopic(name).value_or(""));
  if (source == nullptr || config.retention_ms < 0) return config;
  const TopicConfig kept = ResolveWithDeadLetterRetention(broker, image, source->name);
  config.retention_ms = kept.cleanup_delete && kept.retention_ms >= 0
                            ? std::max(config.retention_ms, kept.retention_ms)
                            : -1;
  return config;
}

TierGate::Origin OriginAtStart(const BrokerConfig& config) {
  if (!config.quorum || !config.metadata_log_dir) return TierGate::Origin::kOwn;
  std::error_code ignored;
  const bool is_known =
      std::filesystem::exists(*config.metadata_log_dir / engine::kRemoteOwnerFile, ignored);
  return is_known ? TierGate::Origin::kStart : TierGate::Origin::kUnknown;
}

// OwnPartitions is the table of a node and what keeps it up to date.
// Threads: Find any; the rest on the thread that applies metadata changes, one call at a time.
class OwnPartitions {
 public:
  OwnPartitions(engine::Engine& engine, const BrokerConfig& config, ReplicaRoles* roles)
      : engine_(engine), config_(config), roles_(roles) {}

  PartitionPtr Find(PartitionTable::Cursor& cursor, std::string_view topic,
                    PartitionId partition) const {
    const PartitionPtr* const entry = topics_.Find(cursor, topic, partition);
    return entry != nullptr ? *entry : nullptr;
  }

  std::uint64_t version() const { return topics_.version(); }

  bool HasNoLog(std::string_view topic, PartitionId partition) const {
    PartitionTable::Cursor cursor;
    const MutexLock lock(mutex_);
    const PartitionPtr* const entry = topics_.Find(cursor, topic, partition);
    return entry != nullptr && *entry == nullptr &&
           !deferred_.contains({std::string(topic), partition});
  }

  ServedTopics Topics(std::size_t shown_max) const {
    ServedTopics served;
    for (const auto& topic : topics_.Topics()) {
      const auto& [name, partitions] = *topic;
      const auto lead =
          std::ranges::find_if(partitions, [](const auto& p) { return p != nullptr; });
      if (lead != partitions.end()) served.shown.push_back({name, (*lead)->traffic});
    }
    served.topics = served.shown.size();
    const std::size_t shown = std::min(shown_max, served.shown.size());
    const auto end = served.shown.begin() + static_cast<std::ptrdiff_t>(shown);
    std::ranges::partial_sort(served.shown, end, {}, &ServedTopic::name);
    served.shown.erase(end, served.shown.end());
    return served;
  }

  void Follow(const MetadataImage& before, const MetadataImage& after) {
    std::map<std::string, Touched> touched;
    for (const TopicChange& change : ChangedTopics(before, after)) {
      if (change.after == nullptr) {
        Drop(*change.before);
      } else {
        touched[change.after->name].before = change.before;
      }
    }
    for (const auto& [type, name] : ChangedConfigs(before, after)) {
      if (type == ConfigResourceType::kTopic)
        touched[name].settings = touched[InternalDeadLetterTopic(name)].settings = true;
      if (type != ConfigResourceType::kBroker) continue;
      // A broker-wide default may show through in any topic.
      for (const auto& [topic, image] : after.topics()) touched[topic].settings = true;
    }
    {
      const MutexLock lock(mutex_);
      for (const TopicPartition& tp : deferred_) {
        touched.try_emplace(tp.topic, Touched{.before = after.FindTopic(tp.topic)});
      }
    }
    Refresh(after, touched);
    origin_ = TierGate::Origin::kOwn;
  }

  std::uint64_t OpenDeferred(const MetadataImage& image) {
    if (HasDeferred()) Follow(image, image);
    return deferrals_ended_;
  }

  void SubscribeToDeferred(const std::function<void()>& listener) {
    const MutexLock lock(mutex_);
    listeners_.push_back(listener);
  }

 private:
  // What has changed of a topic.
  struct Touched {
    std::shared_ptr<const TopicImage> before = nullptr;  // null: nothing but its settings, or all
    bool settings = false;
  };

  // A topic whose entries are being made anew.
  struct Draft {
    std::shared_ptr<const TopicImage> topic;
    Touched touched;
    std::shared_ptr<const TopicConfig> config;
    Partitions old;
    std::shared_ptr<TopicTraffic> traffic = Traffic();

    // Of a large topic single partitions change, as replicas come and go.
    bool IsAsBefore(std::size_t index) const {
      return !touched.settings && touched.before != nullptr &&
             index < touched.before->partitions.size() && KnownLog(index) != nullptr &&
             touched.before->partitions[index] == topic->partitions[index];
    }

    // Goes on counting as long as the topic lives.
    std::shared_ptr<TopicTraffic> Traffic() const {
      for (const PartitionPtr& partition : old) {
        if (partition != nullptr && partition->topic_id == topic->id) return partition->traffic;
      }
      return std::make_shared<TopicTraffic>();
    }

    // Whether this broker has led the partition until now.
    bool Led(std::size_t index) const { return KnownLog(index) != nullptr && old[index]->leads; }

    // The log that the partition has already, or null.
    std::shared_ptr<engine::PartitionLog> KnownLog(std::size_t index) const {
      const bool known =
          index < old.size() && old[index] != nullptr && old[index]->topic_id == topic->id;
      return known ? old[index]->log : nullptr;
    }
  };

  // Makes the entries of these topics anew, with the logs that they have already. The others are
  // opened in one call: a topic may have thousands.
  void Refresh(const MetadataImage& image, const std::map<std::string, Touched>& topics) {
    std::vector<Draft> drafts;
    std::set<TopicPartition> deferred;
    std::vector<engine::Engine::PartitionToOpen> missing;
    for (const auto& [name, touched] : topics) {
      std::shared_ptr<const TopicImage> topic = image.FindTopic(name);
      if (topic == nullptr) continue;  // deleted together with its configs
      auto config = std::make_shared<const TopicConfig>(SuspendCleanupInRecovery(
          image, name, ResolveWithDeadLetterRetention(config_, image, name)));
      Draft& draft =
          drafts.emplace_back(std::move(topic), touched, std::move(config), Snapshot(name));
      draft.traffic->has_conditions = draft.config->events.has_conditions;
      WarnOfRemovingDefault(image, draft);
      if (draft.config->cleanup_compact) DiscardOutdated(image, draft, deferred);
      DiscardDamaged(draft);
      AddMissing(draft, missing);
    }
    const std::vector<engine::Engine::OpenedPartition> opened = engine_.OpenPartitions(missing);
    Report(missing, opened);
    for (std::size_t i = 0; i < opened.size(); ++i) {
      if (IsDeferred(opened[i])) deferred.insert(missing[i].tp);
    }
    auto next = opened.begin();
    for (const Draft& draft : drafts) {
      Partitions fresh(draft.topic->partitions.size());
      std::vector<std::size_t> gone;  // to other brokers
      for (std::size_t i = 0; i < fresh.size(); ++i) {
        const auto is_held_back = [&](const PartitionPtr& one) {
          return one != nullptr && !one->leads &&
                 draft.topic->partitions[i].leader == config_.node_id;
        };
        if (draft.IsAsBefore(i) && !is_held_back(draft.old[i])) {
          fresh[i] = draft.old[i];
        } else if (IsHere(draft.topic->partitions[i])) {
          fresh[i] = MakePartition(draft, i, next);
          if (is_held_back(fresh[i])) deferred.insert(fresh[i]->tp);
          if (fresh[i] != nullptr && outdated_.contains({draft.topic->id, i}) &&
              draft.config->cleanup_compact && draft.topic->partitions[i].leader >= BrokerId(0))
            deferred.insert(fresh[i]->tp);
        } else if (const auto log = draft.KnownLog(i)) {
          // Producers that wait are to hear who leads, not that the partition was deleted.
          static_cast<void>(log->BecomeFollower(draft.topic->partitions[i].leader_epoch));
          gone.push_back(i);
        } else if (WasHere(draft, i)) {  // and offline
          gone.push_back(i);
        }
      }
      Replace(draft, std::move(fresh));
      for (const std::size_t i : gone) DropUnassigned(draft, i);
    }
    SetDeferred(std::move(deferred));
  }

  void SetDeferred(std::set<TopicPartition> deferred) {
    std::vector<std::function<void()>> listeners;
    {
      const MutexLock lock(mutex_);
      if (!std::ranges::includes(deferred, deferred_)) {
        ++deferrals_ended_;
        listeners = listeners_;
      }
      deferred_ = std::move(deferred);
    }
    for (const auto& listener : listeners) listener();
  }

  static bool IsDeferred(const engine::Engine::OpenedPartition& opened) {
    return !opened && opened.error().code == Errc::kWouldBlock;
  }
  bool HasDeferred() const {
    const MutexLock lock(mutex_);
    return !deferred_.empty();
  }

  // Who waits for records of a partition that is led elsewhere now looks for it again, and must not
  // find it here.
  void Replace(const Draft& draft, Partitions fresh) {
    std::vector<std::shared_ptr<engine::PartitionLog>> deposed;
    for (std::size_t i = 0; i < fresh.size(); ++i) {
      const bool leads = fresh[i] != nullptr && fresh[i]->leads;
      if (draft.Led(i) && !leads) deposed.push_back(draft.old[i]->log);
    }
    topics_.Put(draft.topic->name, std::move(fresh));
    for (const auto& log : deposed) log->WakeAll();
  }

  void AddMissing(const Draft& draft, std::vector<engine::Engine::PartitionToOpen>& missing) const {
    const TopicImage& topic = *draft.topic;
    for (std::size_t i = 0; i < topic.partitions.size(); ++i) {
      if (!IsHere(topic.partitions[i]) || draft.KnownLog(i) != nullptr) continue;
      missing.push_back({.tp = {topic.name, PartitionId(static_cast<std::int32_t>(i))},
                         .topic_id = topic.id,
                         .config = LimitedLogConfig(topic.name, *draft.config, topic.partitions[i]),
                         .replication = ReplicationOf(topic.partitions[i]),
                         .can_refetch = CanRefetch(topic.partitions[i], config_.node_id)});
    }
  }

  // Whether what is stored of a partition that is about to be opened is not the replica for which
  // the others have kept tombstones and markers: it is from before a reassignment, or the
  // controllers know of a later one in a directory that is gone.
  bool IsOutdated(const MetadataImage& image, const Draft& draft, std::size_t index) const {
    const PartitionImage& partition = draft.topic->partitions[index];
    if (!IsHere(partition) || draft.KnownLog(index) != nullptr || WasHere(draft, index)) {
      return false;
    }
    const auto store =
        engine_.StoreOf(draft.topic->id, PartitionId(static_cast<std::int32_t>(index)));
    if (!store || store->health == engine::StoreHealth::kOffline) return false;
    if (std::ranges::count(partition.adding_replicas, config_.node_id) > 0) return true;
    const Uuid directory = DirectoryOf(partition, config_.node_id);
    const auto self = image.brokers().find(config_.node_id);
    // The ids up to that of the lost directory are reserved, and name no real one.
    return directory > kLostDirectory && self != image.brokers().end() &&
           std::ranges::count(self->second.log_dirs, directory) == 0;
  }

  // Of a compacted topic. Until another broker leads, an outdated replica may be the last one.
  // One that cannot be set aside does not fetch, and is tried again.
  void DiscardOutdated(const MetadataImage& image, Draft& draft,
                       std::set<TopicPartition>& deferred) {
    const TopicImage& topic = *draft.topic;
    for (std::size_t i = 0; i < topic.partitions.size(); ++i) {
      if (IsOutdated(image, draft, i)) outdated_.emplace(topic.id, i);
      if (topic.partitions[i].leader < BrokerId(0) || outdated_.erase({topic.id, i}) == 0) continue;
      if (!CanRefetch(topic.partitions[i], config_.node_id)) continue;
      if (!SetAside(topic, i, engine::SetAsideReason::kOutdated)) {
        outdated_.emplace(topic.id, i);
        deferred.insert({topic.name, PartitionId(static_cast<std::int32_t>(i))});
        continue;
      }
      Drop(topic, i);
      if (i < draft.old.size()) draft.old[i] = nullptr;
    }
  }

  // After a failure it is reported again (DirectoryReports).
  void DiscardDamaged(Draft& draft) {
    const TopicImage& topic = *draft.topic;
    for (std::size_t i = 0; i < topic.partitions.size(); ++i) {
      const PartitionImage& partition = topic.partitions[i];
      if (partition.IsInSync(config_.node_id)) continue;  // most are: their logs are not asked
      const auto log = draft.KnownLog(i);
      if (log == nullptr ||
          !PlanForReplica(log->health(), partition, config_.node_id, *draft.config).is_discarded)
        continue;
      if (!log->BecomeFollower(partition.leader_epoch) ||
          !SetAside(topic, i, engine::SetAsideReason::kDamaged))
        continue;
      Drop(topic, i);
      draft.old[i] = nullptr;
    }
  }

  bool IsHere(const PartitionImage& partition) const {
    return partition.leader == config_.node_id || partition.HasReplica(config_.node_id);
  }
  bool WasHere(const Draft& draft, std::size_t index) const {
    const auto& before = draft.touched.before;
    return before != nullptr && index < before->partitions.size() &&
           IsHere(before->partitions[index]);
  }

  // `next` is the result of opening for the next partition that had no log.
  template <class Iterator>
  PartitionPtr MakePartition(const Draft& draft, std::size_t index, Iterator& next) {
    const PartitionImage& image = draft.topic->partitions[index];
    auto partition = std::make_shared<Partition>();
    partition->tp = {draft.topic->name, PartitionId(static_cast<std::int32_t>(index))};
    partition->topic_id = draft.topic->id;
    partition->leader_epoch = image.leader_epoch;
    partition->leads = image.leader == config_.node_id;
    partition->config = draft.config;
    partition->traffic = draft.traffic;
    partition->log = draft.KnownLog(index);
    if (partition->log != nullptr) {
      partition->log->SetConfig(LimitedLogConfig(draft.topic->name, *draft.config, image));
    } else {
      const auto& opened = *next++;
      if (!opened) return nullptr;
      partition->log = *opened;
      if (PlanForReplica((*opened)->health(), image, config_.node_id, *draft.config).is_outdated)
        outdated_.emplace(partition->topic_id, index);
      tier_gate_.NoteOpened(*partition, image, origin_);
    }
    const Partition* const led = draft.Led(index) ? draft.old[index].get() : nullptr;
    const bool lacks_tier = !IsInternalTopic(draft.topic->name) &&
                            tier_gate_.HoldsBack(*partition, image, led, config_.node_id);
    const Result<bool> leads = AssumeRole(*partition->log, image, partition->leads && !lacks_tier);
    if (!leads) {
      LOG(ERROR) << "partition is not served partition=" << partition->tp
                 << " error=" << leads.error().detail;
      if (roles_ != nullptr) roles_->Forget(partition->tp, partition->topic_id);
      return nullptr;
    }
    const bool is_held_back = std::exchange(partition->leads, *leads) && !*leads;
    if (is_held_back && !lacks_tier) {
      LOG_EVERY_T(WARNING, 10) << "a new leader waits until its truncation is written partition="
                               << partition->tp;
    }
    if (roles_ != nullptr && partition->leads) {
      partition->replicas = roles_->BecomeLeader(*partition, image);
    } else if (roles_ != nullptr && (is_held_back || HasFailedStore(*partition) ||
                                     (draft.config->cleanup_compact &&
                                      outdated_.contains({partition->topic_id, index})))) {
      // It would fetch in vain, or be taken for in sync while nobody writes.
      roles_->Forget(partition->tp, partition->topic_id);
    } else if (roles_ != nullptr) {
      roles_->BecomeFollower(partition, image);
    }
    AbortCopiedTransactions(*partition, led);
    return partition;
  }

  bool HasFailedStore(const Partition& partition) const {
    const auto store = engine_.StoreOf(partition.topic_id, partition.tp.partition);
    return store && store->health == engine::StoreHealth::kFailed;
  }

  // One line for all: a store that is offline has hundreds, and the engine has told of it.
  static void Report(const std::vector<engine::Engine::PartitionToOpen>& asked,
                     const std::vector<engine::Engine::OpenedPartition>& opened) {
    const auto failed = [](const auto& result) { return !result && !IsDeferred(result); };
    const auto first = std::ranges::find_if(opened, failed);
    if (first == opened.end()) return;
    LOG(ERROR) << "partitions are not served count=" << std::ranges::count_if(opened, failed)
               << " first=" << asked[static_cast<std::size_t>(first - opened.begin())].tp
               << " error=" << first->error().detail;
  }

  bool SetAside(const TopicImage& topic, std::size_t index, engine::SetAsideReason reason) {
    const PartitionId id(static_cast<std::int32_t>(index));
    const auto entry = engine_.SetAside({topic.id, id}, reason);
    if (!entry) {
      LOG_EVERY_T(ERROR, 10) << "a replica is kept offline, since it cannot be set aside partition="
                             << topic.name << "-" << id << " error=" << entry.error().detail;
    }
    return entry.has_value();
  }

  // Whether a reassignment leaves a single copy that may have undetected damage. A new replica has
  // just checked every batch, and two old ones repair each other.
  bool LeavesOneUncheckedCopy(const PartitionImage& before, const PartitionImage& after) const {
    const auto is_new = [&before](BrokerId id) {
      return !before.HasReplica(id) || std::ranges::count(before.adding_replicas, id) > 0;
    };
    return after.isr.size() < 2 && std::ranges::none_of(after.isr, is_new) &&
           !is_new(config_.node_id);
  }

  // Only a leader that was elected cleanly is known to have its records. A cancelled reassignment
  // may elect another.
  void DropUnassigned(const Draft& draft, std::size_t index) {
    const TopicImage& topic = *draft.topic;
    const PartitionImage& after = topic.partitions[index];
    const bool is_replaced =
        after.leader >= BrokerId(0) && WasHere(draft, index) &&
        after.history.clean_since <= draft.touched.before->partitions[index].leader_epoch &&
        !LeavesOneUncheckedCopy(draft.touched.before->partitions[index], after);
    if (is_replaced || SetAside(topic, index, engine::SetAsideReason::kUnassigned)) {
      Drop(topic, index);
    } else if (roles_ != nullptr) {
      roles_->Forget({topic.name, PartitionId(static_cast<std::int32_t>(index))}, topic.id);
    }
  }

  void Drop(const TopicImage& topic) {
    topics_.Erase(topic.name);
    for (std::size_t i = 0; i < topic.partitions.size(); ++i) Drop(topic, i);
  }

  void Drop(const TopicImage& topic, std::size_t index) {
    outdated_.erase({topic.id, index});
    tier_gate_.Forget(topic.id, PartitionId(static_cast<std::int32_t>(index)));
    const TopicPartition tp{topic.name, PartitionId(static_cast<std::int32_t>(index))};
    if (roles_ != nullptr) roles_->Forget(tp, topic.id);
    engine_.DropPartition(tp, topic.id);
  }

  // Once for each start, and whenever the cause changes.
  static void WarnOfRemovingDefault(const MetadataImage& image, const Draft& draft) {
    if (!draft.config->events.has_conditions) return;
    const ConfigMap& configs = image.Configs(ConfigResourceType::kTopic, draft.topic->name);
    const ConfigMap overrides = OverridesThatKeepEvents(configs, *draft.config);
    const auto has_warned = [&](const PartitionPtr& old) {
      return old != nullptr && OverridesThatKeepEvents(configs, *old->config) == overrides;
    };
    if (overrides.empty() || std::ranges::any_of(draft.old, has_warned)) return;
    std::string advice;
    for (const auto& [name, value] : overrides)
      advice.append(advice.empty() ? "" : " and ").append(name).append("=").append(value);
    LOG_BURST(WARNING, "a default of the broker removes events of a conditional topic")
        << " topic=" << draft.topic->name << ": set the topic's " << advice << " to keep them";
  }

  Partitions Snapshot(const std::string& topic) const {
    PartitionTable::Cursor cursor;
    const auto* const found = topics_.FindTopic(cursor, topic);
    return found == nullptr ? Partitions() : found->partitions;
  }

  // Eviction frees only whole files, so those of a cache are small against its limit.
  engine::LogConfig LimitedLogConfig(const std::string& name, const TopicConfig& topic,
                                     const PartitionImage& partition) const {
    engine::LogConfig config = LogConfigOf(name, topic, partition);
    if (topic.link.mode != UpstreamMode::kCache) return config;
    const auto bytes_max = std::max<std::int64_t>(CacheBytesMax(config_, engine_) / 8, 1 << 20);
    config.segment_bytes = std::min(config.segment_bytes, bytes_max);
    return config;
  }

  engine::Engine& engine_;
  const BrokerConfig& config_;
  ReplicaRoles* const roles_;  // null: no partition has other replicas
  PartitionIndex topics_;
  mutable Mutex mutex_;
  std::set<TopicPartition> deferred_ GUARDED_BY(mutex_);  // see PartitionTable::OpenDeferred
  std::set<std::pair<Uuid, std::size_t>> outdated_;  // by topic id and index; see DiscardOutdated
  std::uint64_t deferrals_ended_ = 0;
  std::vector<std::function<void()>> listeners_ GUARDED_BY(mutex_);
  TierGate tier_gate_;
  TierGate::Origin origin_ = OriginAtStart(config_);
};

// The table shares its contents with its subscription, so either may go first.
class MetadataPartitionTable final : public PartitionTable {
 public:
  MetadataPartitionTable(std::shared_ptr<OwnPartitions> partitions, const MetadataSource& metadata)
      : partitions_(std::move(partitions)), metadata_(metadata) {}

  PartitionPtr Find(std::string_view topic, PartitionId partition) const override {
    Cursor cursor;
    return FindNext(cursor, topic, partition, /*must_lead=*/true);
  }
  PartitionPtr FindReplica(std::string_view topic, PartitionId partition) const override {
    Cursor cursor;
    return FindNext(cursor, topic, partition, /*must_lead=*/false);
  }
  PartitionPtr FindNext(Cursor& cursor, std::string_view topic, PartitionId partition,
                        bool must_lead) const override {
    PartitionPtr found = partitions_->Find(cursor, topic, partition);
    if (found != nullptr && must_lead && !found->leads) return nullptr;
    return found;
  }
  std::uint64_t version() const override { return partitions_->version(); }
  bool IsOffline(std::string_view topic, PartitionId partition) const override {
    return partitions_->HasNoLog(topic, partition);
  }
  std::uint64_t OpenDeferred() override { return partitions_->OpenDeferred(*metadata_.image()); }
  void SubscribeToDeferred(const std::function<void()>& listener) const override {
    partitions_->SubscribeToDeferred(listener);
  }
  ServedTopics Topics(std::size_t shown_max) const override {
    return partitions_->Topics(shown_max);
  }

 private:
  std::shared_ptr<OwnPartitions> partitions_;
  const MetadataSource& metadata_;
};

}  // namespace

std::unique_ptr<PartitionTable> PartitionTable::Open(engine::Engine& engine,
                                                     MetadataSource& metadata,
                                                     const BrokerConfig& config,
                                                     ReplicaRoles* roles) {
  auto partitions = std::make_shared<OwnPartitions>(engine, config, roles);
  partitions->Follow(MetadataImage(), *metadata.image());
  metadata.Subscribe([partitions](const MetadataImage& before, const MetadataImage& after) {
    partitions->Follow(before, after);
  });
  return std::make_unique<MetadataPartitionTable>(std::move(partitions), metadata);
}

}  // namespace gneiss::server
