// SPDX-License-Identifier: Apache-2.0
#include "server/cluster/controller/local_controller.h"

#include <span>
#include <utility>

#include <glog/logging.h>
#include <pthread.h>

#include "protocol/base/clock.h"
#include "server/base/loops/await_callback.h"
#include "server/cluster/controller/acls_plan.h"
#include "server/cluster/controller/alter_configs_plan.h"
#include "server/cluster/controller/client_quotas_plan.h"
#include "server/cluster/controller/create_partitions_plan.h"
#include "server/cluster/controller/create_topics_plan.h"
#include "server/cluster/controller/delegation_tokens_plan.h"
#include "server/cluster/controller/delete_topics_plan.h"
#include "server/cluster/controller/elections.h"
#include "server/cluster/controller/join_state.h"
#include "server/cluster/controller/leader_epoch.h"
#include "server/cluster/controller/log_replay.h"
#include "server/cluster/controller/node_properties.h"
#include "server/cluster/controller/quorum_view.h"
#include "server/cluster/controller/reassignments.h"
#include "server/cluster/controller/registration.h"
#include "server/cluster/controller/scram_credentials_plan.h"
#include "server/cluster/controller/update_features_plan.h"

// One change of the metadata:
//
//  1. A request becomes a plan: a function that gets the present image and returns records and
//     an answer. It waits in the queue.
//  2. The controller's thread takes all plans that are there, so that they share one fsync.
//  3. Commit runs them in order. Each sees the image with the changes of those before it. Its
//     records are written all together or not at all.
//  4. Write appends the records to the log, and then publishes the new image.
//  5. The subscribers act on it: partitions are opened, quotas change. That comes before the
//     answer, so that whoever hears of a new topic can write to it.

namespace gneiss::server {
namespace {

// One block of producer ids; the answer is its first.
Plan<Result<std::int64_t>> PlanProducerIds(const MetadataImage& image, const BrokerConfig& config) {
  protocol::ProducerIdsRecord record;
  record.broker_id = config.node_id.value();
  record.broker_epoch = image.brokers().at(config.node_id).epoch;
  record.next_producer_id = image.next_producer_id() + kProducerIdBlockLength;
  return {.records = {record}, .response = image.next_producer_id()};
}

// A node that forgot itself would serve nothing until its next start, and then be back.
protocol::UnregisterBrokerResponse AnswerUnregisterBroker(
    BrokerId self, const protocol::UnregisterBrokerRequest& request) {
  protocol::UnregisterBrokerResponse response;
  if (request.broker_id == self.value()) {
    Refuse(response, {ErrorCode::kInvalidRequest, "The only broker cannot be unregistered."});
  } else {
    Refuse(response, {ErrorCode::kBrokerIdNotRegistered,
                      "There is no broker " + std::to_string(request.broker_id) + "."});
  }
  return response;
}

// Takes the records of a part of a plan back.
template <class Plan, class Planned>
void TakeBack(Plan& plan, const Planned& planned) {
  const auto first = plan.records.begin() + static_cast<std::ptrdiff_t>(planned.first_record);
  plan.records.erase(first, first + static_cast<std::ptrdiff_t>(planned.record_count));
}

Refusal RefusalOfClone(const Error& error) {
  switch (error.code) {
    case Errc::kInvalidArgument:
    case Errc::kOutOfRange:
    case Errc::kNotFound:
      return {ErrorCode::kInvalidConfig, error.detail};
    default:
      return {ErrorCode::kKafkaStorageError, "The clone could not be created."};
  }
}

}  // namespace

LocalController::LocalController(engine::MetadataLog& log, const BrokerConfig& config)
    : log_(log),
      config_(config),
      snapshots_(log, {.record_bytes = static_cast<std::size_t>(
                           config.metadata_log_max_record_bytes_between_snapshots),
                       .interval = config.metadata_log_max_snapshot_interval}) {}

Result<std::unique_ptr<LocalController>> LocalController::Open(engine::MetadataLog& log,
                                                               const BrokerConfig& config) {
  std::unique_ptr<LocalController> controller(new LocalController(log, config));
  GNEISS_RETURN_IF_ERROR(controller->LoadClusterId());
  GNEISS_ASSIGN_OR_RETURN(controller->leader_epoch_,
                          BeginLeaderEpoch(log, Clock::System().WallMs()));
  GNEISS_RETURN_IF_ERROR(controller->Replay());
  GNEISS_RETURN_IF_ERROR(controller->Register());
  controller->thread_ = std::thread(&LocalController::Run, controller.get());
  return controller;
}

LocalController::~LocalController() { Stop(); }

void LocalController::Stop() {
  {
    const MutexLock lock(queue_mutex_);
    stopping_ = true;
  }
  queue_filled_.NotifyAll();
  if (thread_.joinable()) thread_.join();
  snapshots_.Stop();
}

MetadataImagePtr LocalController::image() const {
  const MutexLock lock(image_mutex_);
  return image_;
}

void LocalController::Subscribe(Subscriber subscriber) {
  subscribers_.push_back(std::move(subscriber));
}

Status LocalController::LoadClusterId() {
  GNEISS_ASSIGN_OR_RETURN(const JoinState joining, ReadJoinState(log_));
  if (joining.step != JoinState::Step::kNone) {
    return Fail(Errc::kInvalidArgument,
                "the data directory is being migrated to cluster " + joining.cluster_id +
                    ": resume with gneiss run --join, or name another data directory");
  }
  Result<std::string> known = log_.GetProperty(kClusterIdProperty);
  if (known && log_.GetProperty(kNodeIdProperty)) {
    return Fail(Errc::kInvalidArgument,
                "the data directory belongs to a broker of cluster " + *known +
                    ": set process.roles=broker and controller.quorum.bootstrap.servers, take it "
                    "out of the cluster with gneiss run --standalone, or name another data "
                    "directory");
  }
  if (known) {
    cluster_id_ = std::move(*known);
    return {};
  }
  if (known.error().code != Errc::kNotFound) return std::unexpected(std::move(known.error()));
  cluster_id_ =
      config_.first_cluster_id.empty() ? Uuid::Random().ToString() : config_.first_cluster_id;
  return log_.SetProperty(kClusterIdProperty, cluster_id_);
}

Status LocalController::Replay() {
  GNEISS_ASSIGN_OR_RETURN(MetadataSnapshots::Replayed replayed, ReplayLog(log_, leader_epoch_));
  {
    const MutexLock lock(image_mutex_);
    image_ = replayed.image;
  }
  snapshots_.Begin(std::move(replayed));
  return {};
}

Status LocalController::Register() {
  GNEISS_ASSIGN_OR_RETURN(const std::vector<MetadataRecord> records,
                          RegistrationRecords(*image(), config_, log_.log_end()));
  GNEISS_RETURN_IF_ERROR(WriteAtStart(records));
  const std::vector<Uuid> log_dirs = image()->brokers().at(config_.node_id).log_dirs;
  // With several directories the engine decides where a partition goes; Kafka's records then say
  // "not assigned", which is zero.
  if (log_dirs.size() == 1) directory_id_ = log_dirs.front();
  return {};
}

Status LocalController::WriteAtStart(const std::vector<MetadataRecord>& records) {
  if (records.empty()) return {};
  MetadataFold fold(*image());
  std::vector<std::string> encoded;
  Offset offset = log_.log_end();
  for (const MetadataRecord& record : records) {
    GNEISS_RETURN_IF_ERROR(fold.Apply(offset, record));
    GNEISS_ASSIGN_OR_RETURN(encoded.emplace_back(), EncodeMetadataRecord(record));
    ++offset;
  }
  return Write(encoded, fold, {});
}

Status LocalController::ForgetOwnSettings(std::span<const char* const> names) {
  const std::string self = std::to_string(config_.node_id.value());
  const MetadataImagePtr present = image();
  const ConfigMap& own = present->Configs(ConfigResourceType::kBroker, self);
  std::vector<MetadataRecord> records;
  for (const char* name : names) {
    const auto set = own.find(name);
    if (set == own.end()) continue;
    LOG(WARNING) << "the command line takes precedence; deleting the dynamic config: " << name
                 << "=" << set->second;
    protocol::ConfigRecord record;
    record.resource_type = static_cast<std::int8_t>(ConfigResourceType::kBroker);
    record.resource_name = self;
    record.name = name;
    record.value = std::nullopt;
    records.emplace_back(std::move(record));
  }
  return WriteAtStart(records);
}

template <class Response, class Planner>
boost::asio::awaitable<Response> LocalController::Await(Planner planner) {
  auto start = [this, planner = std::move(planner)](auto done) mutable {
    this->Submit<Response>(std::move(planner), std::move(done));
  };
  return AwaitCallback<Response>(std::move(start));
}

// The planners below keep their request by value: they run when the caller is suspended.

boost::asio::awaitable<protocol::CreateTopicsResponse> LocalController::CreateTopics(
    ControllerRequest who, protocol::CreateTopicsRequest request) {
  return Await<protocol::CreateTopicsResponse>(
      [this, who, request = std::move(request)](const MetadataImage& image) {
        auto plan = PlanCreateTopics(image, ContextOf(who), request);
        MakeClones(plan);
        return plan;
      });
}

// The last first, so that what is taken back does not move what is before it.
void LocalController::MakeClones(Plan<protocol::CreateTopicsResponse>& plan) const {
  for (auto planned = plan.clones.rbegin(); planned != plan.clones.rend(); ++planned) {
    const Status made = cloner_ ? cloner_(planned->clone)
                                : Fail(Errc::kInvalidArgument, "Topics cannot be cloned here.");
    if (made) continue;
    LOG(WARNING) << "clone failed source=" << planned->clone.source
                 << " target=" << planned->clone.target << " error=" << made.error().detail;
    TakeBack(plan, *planned);
    protocol::CreateTopicsResponse::CreatableTopicResult refused;
    refused.name = planned->clone.target;
    Refuse(refused, RefusalOfClone(made.error()));
    plan.response.topics[planned->answer] = std::move(refused);
  }
}

boost::asio::awaitable<protocol::DeleteTopicsResponse> LocalController::DeleteTopics(
    ControllerRequest who, protocol::DeleteTopicsRequest request) {
  return Await<protocol::DeleteTopicsResponse>(
      [this, who, request = std::move(request)](const MetadataImage& image) {
        return PlanDeleteTopics(image, ContextOf(who), who.version, request);
      });
}

boost::asio::awaitable<protocol::CreatePartitionsResponse> LocalController::CreatePartitions(
    ControllerRequest who, protocol::CreatePartitionsRequest request) {
  return Await<protocol::CreatePartitionsResponse>(
      [this, who, request = std::move(request)](const MetadataImage& image) {
        return PlanCreatePartitions(image, ContextOf(who), request);
      });
}

template <class Response>
void LocalController::BindListeners(Plan<Response>& plan) const {
  if (!plan.listeners || !listener_binder_) return;
  Result<std::shared_ptr<void>> bound =
      listener_binder_(plan.listeners->listeners, plan.listeners->settings);
  if (bound) {
    plan.held = std::move(*bound);
    return;
  }
  TakeBack(plan, *plan.listeners);
  Refuse(plan.response.responses[plan.listeners->answer],
         {ErrorCode::kInvalidRequest, std::move(bound.error().detail)});
}

boost::asio::awaitable<protocol::IncrementalAlterConfigsResponse>
LocalController::IncrementalAlterConfigs(ControllerRequest who,
                                         protocol::IncrementalAlterConfigsRequest request) {
  return Await<protocol::IncrementalAlterConfigsResponse>(
      [this, who, request = std::move(request)](const MetadataImage& image) {
        auto plan = PlanIncrementalAlterConfigs(image, ContextOf(who), request);
        BindListeners(plan);
        return plan;
      });
}

boost::asio::awaitable<protocol::AlterConfigsResponse> LocalController::AlterConfigs(
    ControllerRequest who, protocol::AlterConfigsRequest request) {
  return Await<protocol::AlterConfigsResponse>(
      [this, who, request = std::move(request)](const MetadataImage& image) {
        auto plan = PlanAlterConfigs(image, ContextOf(who), request);
        BindListeners(plan);
        return plan;
      });
}

boost::asio::awaitable<protocol::AlterClientQuotasResponse> LocalController::AlterClientQuotas(
    ControllerRequest, protocol::AlterClientQuotasRequest request) {
  return Await<protocol::AlterClientQuotasResponse>(
      [request = std::move(request)](const MetadataImage& image) {
        return PlanAlterClientQuotas(image, request);
      });
}

boost::asio::awaitable<protocol::AlterUserScramCredentialsResponse>
LocalController::AlterUserScramCredentials(ControllerRequest,
                                           protocol::AlterUserScramCredentialsRequest request) {
  return Await<protocol::AlterUserScramCredentialsResponse>(
      [request = std::move(request)](const MetadataImage& image) {
        return PlanAlterScramCredentials(image, request);
      });
}

boost::asio::awaitable<protocol::CreateDelegationTokenResponse>
LocalController::CreateDelegationToken(ControllerRequest who,
                                       protocol::CreateDelegationTokenRequest request) {
  return Await<protocol::CreateDelegationTokenResponse>(
      [this, who = std::move(who), request = std::move(request)](const MetadataImage& image) {
        return PlanCreateDelegationToken(image, config_.delegation_tokens, PrincipalOf(who),
                                         request, Clock::System().WallMs());
      });
}

boost::asio::awaitable<protocol::RenewDelegationTokenResponse>
LocalController::RenewDelegationToken(ControllerRequest who,
                                      protocol::RenewDelegationTokenRequest request) {
  return Await<protocol::RenewDelegationTokenResponse>(
      [this, who = std::move(who), request = std::move(request)](const MetadataImage& image) {
        return PlanRenewDelegationToken(image, config_.delegation_tokens, PrincipalOf(who), request,
                                        Clock::System().WallMs());
      });
}

boost::asio::awaitable<protocol::ExpireDelegationTokenResponse>
LocalController::ExpireDelegationToken(ControllerRequest who,
                                       protocol::ExpireDelegationTokenRequest request) {
  return Await<protocol::ExpireDelegationTokenResponse>(
      [this, who = std::move(who), request = std::move(request)](const MetadataImage& image) {
        return PlanExpireDelegationToken(image, config_.delegation_tokens, PrincipalOf(who),
                                         request, Clock::System().WallMs());
      });
}

boost::asio::awaitable<protocol::CreateAclsResponse> LocalController::CreateAcls(
    ControllerRequest, protocol::CreateAclsRequest request) {
  return Await<protocol::CreateAclsResponse>(
      [request = std::move(request)](const MetadataImage& image) {
        return PlanCreateAcls(image, request);
      });
}

boost::asio::awaitable<protocol::DeleteAclsResponse> LocalController::DeleteAcls(
    ControllerRequest, protocol::DeleteAclsRequest request) {
  return Await<protocol::DeleteAclsResponse>(
      [request = std::move(request)](const MetadataImage& image) {
        return PlanDeleteAcls(image, request);
      });
}

// These and UnregisterBroker change nothing on a single node, so the image answers them.

boost::asio::awaitable<protocol::ElectLeadersResponse> LocalController::ElectLeaders(
    ControllerRequest, protocol::ElectLeadersRequest request) {
  co_return AnswerElectLeaders(*image(), request);
}

boost::asio::awaitable<protocol::AlterPartitionReassignmentsResponse>
LocalController::AlterPartitionReassignments(ControllerRequest who,
                                             protocol::AlterPartitionReassignmentsRequest request) {
  co_return AnswerAlterReassignments(*image(), ContextOf(who), request);
}

boost::asio::awaitable<protocol::ListPartitionReassignmentsResponse>
LocalController::ListPartitionReassignments(ControllerRequest,
                                            protocol::ListPartitionReassignmentsRequest request) {
  co_return AnswerListReassignments(*image(), request);
}

boost::asio::awaitable<protocol::DescribeQuorumResponse> LocalController::DescribeQuorum(
    ControllerRequest, protocol::DescribeQuorumRequest request) {
  co_return DescribeQuorumOfOne(config_.node_id, *image(), Clock::System().WallMs(), request);
}

boost::asio::awaitable<protocol::UpdateFeaturesResponse> LocalController::UpdateFeatures(
    ControllerRequest who, protocol::UpdateFeaturesRequest request) {
  return Await<protocol::UpdateFeaturesResponse>(
      [this, who, request = std::move(request)](const MetadataImage& image) {
        return PlanUpdateFeatures(image, ContextOf(who), who.version, request);
      });
}

boost::asio::awaitable<protocol::UnregisterBrokerResponse> LocalController::UnregisterBroker(
    ControllerRequest, protocol::UnregisterBrokerRequest request) {
  co_return AnswerUnregisterBroker(config_.node_id, request);
}

boost::asio::awaitable<Result<std::int64_t>> LocalController::AllocateProducerIds() {
  return Await<Result<std::int64_t>>(
      [this](const MetadataImage& image) { return PlanProducerIds(image, config_); });
}

void LocalController::Enqueue(std::unique_ptr<Change> change) {
  {
    const MutexLock lock(queue_mutex_);
    if (!stopping_) {
      queue_.push_back(std::move(change));
      queue_filled_.NotifyOne();
      return;
    }
  }
  change->Plan(*image());  // for the names that the answer lists
  change->Answer(Fail(Errc::kShuttingDown, "the controller has stopped"));
}

void LocalController::Run() {
  ::pthread_setname_np(::pthread_self(), "controller");
  for (;;) {
    std::vector<std::unique_ptr<Change>> group;
    {
      const MutexLock lock(queue_mutex_);
      while (queue_.empty() && !stopping_) queue_filled_.Wait(queue_mutex_);
      if (queue_.empty()) return;
      group.swap(queue_);
    }
    Commit(group);
  }
}

void LocalController::Commit(std::vector<std::unique_ptr<Change>>& group) {
  MetadataFold fold(*image());
  std::vector<std::string> records;
  std::vector<Uuid> removed;
  std::vector<Status> outcomes(group.size());
  const Offset first = log_.log_end();
  for (std::size_t i = 0; i < group.size(); ++i) {
    const std::vector<MetadataRecord> planned = group[i]->Plan(fold.image());
    const std::size_t kept = records.size();
    for (const MetadataRecord& record : planned) {
      Result<std::string> encoded = EncodeMetadataRecord(record);
      if (!encoded) {
        outcomes[i] = std::unexpected(std::move(encoded.error()));
        break;
      }
      records.push_back(std::move(*encoded));
    }
    if (!outcomes[i]) {
      records.resize(kept);  // all of a request or nothing
      continue;
    }
    Offset offset = first + static_cast<std::int64_t>(kept);
    for (const MetadataRecord& record : planned) {
      const Status applied = fold.Apply(offset, record);
      CHECK(applied.has_value()) << "cannot apply planned records to the metadata image: "
                                 << applied.error().detail;
      if (const auto* removal = std::get_if<protocol::RemoveTopicRecord>(&record)) {
        removed.push_back(removal->topic_id);
      }
      ++offset;
    }
  }
  const Status written = records.empty() ? Status() : Write(records, fold, removed);
  for (std::size_t i = 0; i < group.size(); ++i) {
    group[i]->Answer(outcomes[i] ? written : outcomes[i]);
  }
}

Status LocalController::Write(const std::vector<std::string>& records, MetadataFold& fold,
                              std::span<const Uuid> removed) {
  const Result<Offset> appended = log_.Append(records);
  if (!appended) {
    LOG(ERROR) << "metadata log: append failed records=" << records.size()
               << " error=" << appended.error().detail;
    return std::unexpected(appended.error());
  }
  const MetadataImagePtr before = image();
  const MetadataImagePtr after = fold.Publish();
  {
    const MutexLock lock(image_mutex_);
    image_ = after;
  }
  for (const Subscriber& subscriber : subscribers_) subscriber(*before, *after);
  std::size_t bytes = 0;
  for (const std::string& record : records) bytes += record.size();
  snapshots_.Note(after, bytes, removed);
  return {};
}

}  // namespace gneiss::server
