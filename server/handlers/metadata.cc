// SPDX-License-Identifier: Apache-2.0
#include "server/handlers/metadata.h"

#include <algorithm>
#include <bit>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <ranges>
#include <string>
#include <unordered_set>
#include <utility>
#include <vector>

#include <glog/logging.h>

#include "protocol/error_codes.h"
#include "server/base/burst_log.h"
#include "server/base/dead_letter_topics.h"
#include "server/base/text.h"
#include "server/cluster/controller/controller.h"
#include "server/cluster/controller/create_topics_plan.h"
#include "server/cluster/controller/deleted_names.h"
#include "server/cluster/controller/internal_topics.h"
#include "server/cluster/controller/plan.h"
#include "server/cluster/controller/topic_name.h"
#include "server/config/event_topics.h"
#include "server/handlers/common/from_client.h"
#include "server/handlers/common/linked_creation.h"
#include "server/handlers/common/loop_share.h"
#include "server/handlers/common/unauthorized.h"
#include "server/metadata/metadata_image.h"
#include "server/metadata/metadata_source.h"
#include "server/net/dispatch/broker.h"
#include "server/net/dispatch/charge.h"
#include "server/net/dispatch/known_brokers.h"

namespace gneiss::server {
namespace {

using protocol::ErrorCode;
using protocol::MetadataRequest;
using protocol::MetadataResponse;
using TopicAnswer = MetadataResponse::MetadataResponseTopic;

constexpr std::int16_t kFirstVersionWithNullForAll = 1;
constexpr std::int16_t kFirstVersionWithListenerError = 6;
constexpr std::int16_t kFirstVersionByTopicId = 12;

// SparePartitions keeps the partitions of earlier responses, to be overwritten. Allocating two
// lists of broker ids for each takes 40 % of a request's CPU time. Threads: one.
class SparePartitions {
 public:
  using List = std::vector<MetadataResponse::MetadataResponsePartition>;

  List Take() {
    if (lists_.empty()) return {};
    List list = std::move(lists_.back());
    lists_.pop_back();
    kept_ -= list.capacity();
    return list;
  }
  void Keep(List& list) {
    if (list.empty() || kept_ + list.capacity() > kKeptMax) return;
    kept_ += list.capacity();
    lists_.push_back(std::move(list));
  }

 private:
  static constexpr std::size_t kKeptMax = 1024;
  std::vector<List> lists_;
  std::size_t kept_ = 0;
};
thread_local SparePartitions spare_partitions;

// The whole request is refused when it names a topic in a way that its version does not know.
ErrorCode CheckRequest(const MetadataRequest& request, std::int16_t version) {
  if (!request.topics) return ErrorCode::kNone;
  for (const auto& topic : *request.topics) {
    const bool by_name = topic.name && topic.topic_id.IsZero();
    if (version < kFirstVersionByTopicId && !by_name) return ErrorCode::kInvalidRequest;
    // Kafka trips over these; its answer is its code for that.
    if (!topic.name && topic.topic_id.IsZero()) return ErrorCode::kUnknownServerError;
  }
  return ErrorCode::kNone;
}

MetadataResponse Refused(const MetadataRequest& request, ErrorCode code) {
  MetadataResponse response;
  response.error_code = ToWire(code);
  for (const auto& topic : *request.topics) {
    TopicAnswer& answer = response.topics.emplace_back();
    answer.name = topic.name.value_or("");
    answer.topic_id = topic.topic_id;
    answer.error_code = ToWire(code);
  }
  return response;
}

using AskedTopics = std::vector<MetadataRequest::MetadataRequestTopic>;

// NamesSeen tells which names of a request come for the first time. Of a request with millions of
// them it takes 16 bytes for each at most. Borrows the topics.
class NamesSeen {
 public:
  explicit NamesSeen(const AskedTopics& topics)
      : topics_(topics), slots_(std::bit_ceil(2 * topics.size() + 1)) {}

  // REQUIRES: the topic has a name; each is asked about once.
  bool IsNew(std::size_t index) {
    const std::string& name = *topics_[index].name;
    for (std::size_t at = std::hash<std::string>()(name);; ++at) {
      std::uint32_t& slot = slots_[at & (slots_.size() - 1)];
      if (slot == 0) {
        slot = static_cast<std::uint32_t>(index + 1);
        return true;
      }
      if (*topics_[slot - 1].name == name) return false;
    }
  }

 private:
  const AskedTopics& topics_;
  std::vector<std::uint32_t> slots_;  // index of a topic + 1; 0: free
};

// MetadataAnswer fills a response's topics from an image, as far as the loop's share lets it.
class MetadataAnswer {
 public:
  MetadataAnswer(RequestContext& ctx, const MetadataImage& image, const KnownBrokers& brokers,
                 const MetadataRequest& request, MetadataResponse& response)
      : share_(ctx),
        version_(ctx.version()),
        image_(image),
        brokers_(brokers),
        access_(AccessOf(ctx)),
        wants_operations_(request.include_topic_authorized_operations),
        response_(response) {}

  void AddAll() {
    if (!share_.Take(image_.topics().size())) return;
    response_.topics.reserve(image_.topics().size());
    for (const auto& [name, topic] : image_.topics()) {
      if (access_.AllowsTopic(AclOperation::kDescribe, name) && !Add(*topic)) return;
    }
  }

  // Topics by id; entries with a name only are passed over, as Kafka does when there is any id.
  void AddByIds(const AskedTopics& topics) {
    std::unordered_set<Uuid> seen;
    for (const auto& topic : topics) {
      if (topic.topic_id.IsZero() || !seen.insert(topic.topic_id).second) continue;
      const std::shared_ptr<const TopicImage> found = image_.FindTopic(topic.topic_id);
      const bool is_hidden = found != nullptr && !MayDescribe(found->name);
      if (found != nullptr && !is_hidden) {
        if (!Add(*found)) return;
      } else {
        TopicAnswer& answer =
            AddError(is_hidden ? ErrorCode::kTopicAuthorizationFailed : ErrorCode::kUnknownTopicId);
        answer.name = std::nullopt;
        answer.topic_id = topic.topic_id;
      }
    }
  }

  // Topics by name. Returns the names that are legal but unknown, or one more than can be created.
  std::vector<std::string> AddByNames(const AskedTopics& topics) {
    std::vector<std::string> unknown;
    NamesSeen seen(topics);
    response_.topics.reserve(topics.size());
    for (std::size_t i = 0; i < topics.size(); ++i) {
      if (!seen.IsNew(i)) continue;
      const auto& topic = topics[i];
      if (!MayDescribe(*topic.name)) {
        AddError(ErrorCode::kTopicAuthorizationFailed).name = topic.name;
        continue;
      }
      if (const std::shared_ptr<const TopicImage> found = image_.FindTopic(*topic.name)) {
        if (!Add(*found)) return {};
        continue;
      }
      const bool legal = CheckTopicName(*topic.name).has_value();
      TopicAnswer& answer =
          AddError(legal ? ErrorCode::kUnknownTopicOrPartition : ErrorCode::kInvalidTopicException);
      answer.name = topic.name;
      answer.is_internal = IsInternalTopic(*topic.name);
      AddOperations(answer);
      if (legal && unknown.size() <= kRecordsPerRequestMax) unknown.push_back(*topic.name);
    }
    return unknown;
  }

  // Leaves those that the client may create; it is told of the others.
  void KeepCreatable(std::vector<std::string>& unknown) {
    if (access_.AllowsCluster(AclOperation::kCreate)) return;
    const auto may_create = [this](const std::string& name) {
      return access_.MayTopic(AclOperation::kCreate, name);
    };
    for (const std::string& name : TakeRefused(unknown, may_create)) {
      const auto answer = std::ranges::find(response_.topics, name, &TopicAnswer::name);
      *answer = TopicAnswer();
      answer->name = name;
      answer->error_code = ToWire(ErrorCode::kTopicAuthorizationFailed);
    }
  }

  // Describes the topics that were unknown and are in this later image. Those of `deleted` are
  // still told to be unknown.
  void DescribeCreated(const MetadataImage& later, const std::unordered_set<std::string>& deleted) {
    for (TopicAnswer& answer : response_.topics) {
      if (answer.error_code != ToWire(ErrorCode::kUnknownTopicOrPartition)) continue;
      if (deleted.contains(*answer.name)) continue;
      const std::shared_ptr<const TopicImage> topic = later.FindTopic(*answer.name);
      if (topic == nullptr) continue;
      answer = TopicAnswer();
      Describe(*topic, answer);
    }
  }

 private:
  TopicAnswer& AddError(ErrorCode code) {
    TopicAnswer& answer = response_.topics.emplace_back();
    answer.error_code = ToWire(code);
    return answer;
  }

  bool MayDescribe(std::string_view topic) const {
    return access_.MayTopic(AclOperation::kDescribe, topic);
  }
  void AddOperations(TopicAnswer& answer) const {
    if (!wants_operations_) return;
    answer.topic_authorized_operations = access_.Operations(AclResourceType::kTopic, *answer.name);
  }

  // False: leave off, the answer will not be sent.
  bool Add(const TopicImage& topic) {
    if (!share_.Take(1 + topic.partitions.size())) return false;
    Describe(topic, response_.topics.emplace_back());
    return true;
  }

  void Describe(const TopicImage& topic, TopicAnswer& answer) const {
    answer.name = topic.name;
    answer.topic_id = topic.id;
    answer.is_internal = IsInternalTopic(topic.name) || IsInternalDeadLetterTopic(topic.name);
    AddOperations(answer);
    answer.partitions = spare_partitions.Take();
    answer.partitions.resize(topic.partitions.size());
    for (std::size_t i = 0; i < topic.partitions.size(); ++i) {
      const PartitionImage& partition = topic.partitions[i];
      MetadataResponse::MetadataResponsePartition& described = answer.partitions[i];
      described.partition_index = static_cast<std::int32_t>(i);
      described.leader_epoch = partition.leader_epoch.value();
      SetIds(partition.replicas, described.replica_nodes);
      SetIds(partition.isr, described.isr_nodes);
      described.offline_replicas.clear();
      for (const BrokerId replica : partition.replicas) {
        if (!brokers_.IsLive(replica)) described.offline_replicas.push_back(replica.value());
      }
      described.error_code = ToWire(CheckLeader(partition));
      const bool has_leader = described.error_code == ToWire(ErrorCode::kNone);
      described.leader_id = has_leader ? partition.leader.value() : -1;
      if (has_leader && version_ == 0) CheckNodes(partition, described);
    }
  }

  // Whether the client can reach the leader.
  ErrorCode CheckLeader(const PartitionImage& partition) const {
    if (brokers_.Find(partition.leader) != nullptr) return ErrorCode::kNone;
    const bool is_elsewhere =
        version_ >= kFirstVersionWithListenerError && image_.brokers().contains(partition.leader);
    return is_elsewhere ? ErrorCode::kListenerNotFound : ErrorCode::kLeaderNotAvailable;
  }

  // The oldest clients look every id up among the brokers, and fail on one that is not there.
  void CheckNodes(const PartitionImage& partition,
                  MetadataResponse::MetadataResponsePartition& described) const {
    const auto is_gone = [this](std::int32_t id) { return !brokers_.IsLive(BrokerId(id)); };
    std::erase_if(described.replica_nodes, is_gone);
    std::erase_if(described.isr_nodes, is_gone);
    if (described.replica_nodes.size() < partition.replicas.size() ||
        described.isr_nodes.size() < partition.isr.size()) {
      described.error_code = ToWire(ErrorCode::kReplicaNotAvailable);
    }
  }

  static void SetIds(const std::vector<BrokerId>& brokers, std::vector<std::int32_t>& ids) {
    ids.resize(brokers.size());
    for (std::size_t i = 0; i < ids.size(); ++i) ids[i] = brokers[i].value();
  }

  LoopShare share_;
  const std::int16_t version_;
  const MetadataImage& image_;
  const KnownBrokers& brokers_;
  const Access access_;
  const bool wants_operations_;
  MetadataResponse& response_;
};

// Everything but the topics.
MetadataResponse DescribeCluster(const RequestContext& ctx, const KnownBrokers& brokers,
                                 const MetadataRequest& request) {
  MetadataResponse response;
  response.cluster_id = ctx.broker().cluster_id();
  response.controller_id = brokers.ForController().value();
  for (const KnownBroker& broker : brokers.all()) {
    if (!brokers.IsNamed(broker)) continue;
    response.brokers.push_back(
        {broker.id.value(), broker.endpoint.host, broker.endpoint.port, broker.rack});
  }
  if (request.include_cluster_authorized_operations) {
    response.cluster_authorized_operations = ClusterOperations(ctx);
  }
  return response;
}

// Creates the topics, as far as their names allow. What goes wrong is not the client's to know: to
// it the topic stays unknown, and it will ask again.
boost::asio::awaitable<void> CreateUnknown(RequestContext& ctx, std::vector<std::string> names) {
  Broker& broker = ctx.broker();
  const bool marks_topics =
      !broker.config().quorum || KnowsAutoCreatedConfig(*broker.metadata().image());
  protocol::CreateTopicsRequest request;
  for (std::string& name : names) {
    if (IsInternalTopic(name)) {
      if (auto topic = InternalTopic(broker.config(), *broker.metadata().image(), name))
        request.topics.push_back(*topic);
      continue;
    }
    if (IsInternalDeadLetterTopic(name)) continue;  // its first dead letter creates it
    if (IsNameOfCopy(ctx, name)) continue;          // upstream has decided, in the lookup
    auto& topic = request.topics.emplace_back();
    topic.name = std::move(name);
    topic.num_partitions = -1;  // the broker's defaults
    topic.replication_factor = -1;
    if (marks_topics) topic.configs.push_back({kAutoCreatedConfig, "true"});
  }
  if (request.topics.empty()) co_return;
  MutationQuota quota = MutationQuotaOf(ctx, 0);
  ControllerRequest who = FromClient(ctx, &quota);
  who.version = kAnyVersion;  // the client has asked for something else
  const protocol::CreateTopicsResponse response = co_await CreateLocalOrLinked(
      ctx, who, std::move(request), TopicDefaults::Of(broker.config()));
  for (const auto& topic : response.topics) {
    LOG_IF(INFO, topic.error_code == 0) << "auto-created topic=" << topic.name;
    if (topic.error_code == 0 || topic.error_code == ToWire(ErrorCode::kTopicAlreadyExists))
      continue;
    LOG_BURST(WARNING, "auto-creation failed")
        << " topic=" << topic.name
        << " error=" << ToString(protocol::ErrorCodeFromWire(topic.error_code)) << ": "
        << topic.error_message.value_or("");
  }
}

// Upstream auto-creates a topic only if the client, this broker and upstream itself all allow it.
TopicLookup MissingCopies(const RequestContext& ctx, const MetadataRequest& request) {
  const Access access = AccessOf(ctx);
  const bool creates =
      request.allow_auto_topic_creation && ctx.broker().config().auto_create_topics;
  TopicLookup lookup;
  for (const auto& topic : *request.topics) {
    if (!topic.name || !AddIfMissingCopy(ctx, *topic.name, lookup) || !creates) continue;
    if (access.AllowsCluster(AclOperation::kCreate) ||
        access.AllowsTopic(AclOperation::kCreate, *topic.name)) {
      lookup.creatable.insert(*topic.name);
    }
  }
  return lookup;
}

// For a request that allows auto-creation: the reasons for which the controller is not asked.
void LogSkippedCreation(const BrokerConfig& config, const MetadataResponse& response,
                        const std::vector<std::string>& unknown) {
  if (!config.auto_create_topics) {
    if (unknown.empty()) return;
    LOG_EVERY_T(INFO, 60) << "auto-creation skipped topic=" << unknown.front()
                          << ": auto.create.topics.enable=false";
    return;
  }
  if (unknown.size() > kRecordsPerRequestMax) {
    LOG_EVERY_T(WARNING, 10) << "auto-creation failed topic=" << unknown.front()
                             << ": the request has more than " << kRecordsPerRequestMax
                             << " unknown topics";
  }
  const auto invalid = std::ranges::find(response.topics, ToWire(ErrorCode::kInvalidTopicException),
                                         &TopicAnswer::error_code);
  if (invalid != response.topics.end()) {
    LOG_EVERY_T(WARNING, 10) << "auto-creation failed topic=" << Quotable(*invalid->name)
                             << ": the name is invalid";
  }
}

}  // namespace

void MetadataHandler::Recycle(Response& response) {
  // The next request is likely to name the same topics in the same order.
  for (TopicAnswer& topic : response.topics | std::views::reverse)
    spare_partitions.Keep(topic.partitions);
}

boost::asio::awaitable<MetadataHandler::Response> MetadataHandler::Handle(RequestContext& ctx,
                                                                          Request request) {
  const ErrorCode refusal = CheckRequest(request, ctx.version());
  if (refusal != ErrorCode::kNone) co_return Refused(request, refusal);

  const bool wants_all =
      !request.topics || (request.topics->empty() && ctx.version() < kFirstVersionWithNullForAll);
  TopicErrors missing;
  if (LooksUpstream(ctx)) {
    TopicLookup lookup = wants_all ? TopicLookup{.all = true} : MissingCopies(ctx, request);
    missing = co_await LookUpUpstream(ctx, std::move(lookup));
  }

  const MetadataImagePtr image = ctx.broker().metadata().image();
  const KnownBrokers brokers(ctx, *image);
  Response response = DescribeCluster(ctx, brokers, request);
  MetadataAnswer answer(ctx, *image, brokers, request, response);
  if (wants_all) {
    answer.AddAll();
    co_return response;
  }
  const bool by_ids = std::ranges::any_of(
      *request.topics, [](const auto& topic) { return !topic.topic_id.IsZero(); });
  if (by_ids) {
    answer.AddByIds(*request.topics);
    co_return response;
  }
  std::vector<std::string> unknown = answer.AddByNames(*request.topics);
  if (request.allow_auto_topic_creation)
    LogSkippedCreation(ctx.broker().config(), response, unknown);
  // The controller would refuse to create more at once, and others would wait while it reads them.
  const bool may_create = !unknown.empty() && unknown.size() <= kRecordsPerRequestMax;
  if (may_create && request.allow_auto_topic_creation && ctx.broker().config().auto_create_topics) {
    answer.KeepCreatable(unknown);
    ctx.broker().deleted_names().RemoveReserved(unknown);
    // Some clients look in this way whether a topic is gone, and Kafka still tells them so.
    const std::unordered_set<std::string> deleted = ctx.broker().deleted_names().Take(unknown);
    co_await CreateUnknown(ctx, std::move(unknown));
    // Kafka answers "unknown" and has the topic a little later. Ours is there by now, and a client
    // that heard of it only from its next answer would not take that for a change: group readers of
    // kafka-go would go on without partitions.
    answer.DescribeCreated(*ctx.broker().metadata().image(), deleted);
  }
  ExplainMissingCopies(missing, response.topics);
  co_return response;
}

}  // namespace gneiss::server
