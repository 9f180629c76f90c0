// SPDX-License-Identifier: Apache-2.0
#include "server/cluster/controller/local_controller.h"

#include <algorithm>
#include <iterator>
#include <span>
#include <type_traits>
#include <utility>

#include <glog/logging.h>

#include "protocol/base/clock.h"
#include "server/base/error_mapping.h"
#include "server/base/loops/await_callback.h"
#include "server/cluster/controller/api_list.h"
#include "server/cluster/controller/join_state.h"
#include "server/cluster/controller/leader_epoch.h"
#include "server/cluster/controller/log_replay.h"
#include "server/cluster/controller/node_properties.h"
#include "server/cluster/controller/refused_answers.h"
#include "server/cluster/controller/registration.h"
#include "server/cluster/controller/request_plans.h"
#include "server/cluster/controller/retention_plan.h"
#include "server/cluster/controller/standalone_responses.h"
#include "server/cluster/controller/tiering_plan.h"
#include "server/config/tiering_rules.h"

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

// Admin clients look for another controller when this one stops.
Refusal RefusalOfFailedWrite(const Error& error) {
  return {error.code == Errc::kShuttingDown ? ErrorCode::kNotController : ToKafka(error.code),
          "The change could not be written."};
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

// The last first, so that what is taken back does not move what is before it.
void MakeClones(const LocalController::Cloner& cloner, Plan<protocol::CreateTopicsResponse>& plan) {
  for (auto planned = plan.clones.rbegin(); planned != plan.clones.rend(); ++planned) {
    const Status made = cloner ? cloner(planned->clone)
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

template <class Response>
std::shared_ptr<void> BindListeners(const LocalController::ListenerBinder& binder,
                                    Plan<Response>& plan) {
  if (!plan.listeners || !binder) return nullptr;
  Result<std::shared_ptr<void>> bound = binder(plan.listeners->listeners, plan.listeners->settings);
  if (bound) return std::move(*bound);
  TakeBack(plan, *plan.listeners);
  Refuse(plan.response.responses[plan.listeners->answer],
         {ErrorCode::kInvalidRequest, std::move(bound.error().detail)});
  return nullptr;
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
  return controller;
}

LocalController::~LocalController() { Stop(); }

void LocalController::Stop() {
  worker_.Stop();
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
  if (!HasTieredStorage(config_)) GNEISS_RETURN_IF_ERROR(CheckHasNoTieredTopics(*image()));
  GNEISS_ASSIGN_OR_RETURN(std::vector<MetadataRecord> records,
                          RegistrationRecords(*image(), config_, log_.log_end()));
  std::ranges::move(PlanKeptRetention(*image(), config_), std::back_inserter(records));
  if (HasTieredStorage(config_)) PlanRemoteOwner(*image(), config_.node_id, records);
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

PlanInput LocalController::InputOf(const MetadataImage& image, const ControllerRequest& who) const {
  return {.image = image,
          .context = {.config = config_,
                      .directory_id = directory_id_,
                      .quota = who.quota,
                      .leader_epoch = leader_epoch_},
          .who = who,
          .now = Clock::System().WallMs(),
          .metadata_version = kMetadataVersion};
}

void LocalController::Serve(ControllerCall call, Resume done) {
  CHECK(AdminApis::Has(call.key()));
  if (RespondStandalone(InputOf(*image(), call.who()), cluster_id_, call)) return done();
  auto plan = [this, call](const MetadataImage& image) { return PlanCall(image, call); };
  auto respond = [call, done = std::move(done)](const Status& written) mutable {
    if (!written) RefuseCall(call, RefusalOfFailedWrite(written.error()));
    done();
  };
  Enqueue({plan, std::move(respond)});
}

LocalController::Planned LocalController::PlanCall(const MetadataImage& image,
                                                   const ControllerCall& call) const {
  const PlanInput in = InputOf(image, call.who());
  Planned planned;
  AdminApis::Visit(call, [&]<class Response>(const auto& request, Response& response) {
    if constexpr (requires { PlanRequest(in, request); }) {
      Plan<Response> plan = PlanRequest(in, request);
      if constexpr (std::is_same_v<Response, protocol::CreateTopicsResponse>) {
        MakeClones(cloner_, plan);
      } else if constexpr (std::is_same_v<Response, protocol::AlterConfigsResponse> ||
                           std::is_same_v<Response, protocol::IncrementalAlterConfigsResponse>) {
        planned.held = BindListeners(listener_binder_, plan);
      }
      planned.records = std::move(plan.records);
      response = std::move(plan.response);
    }
  });
  return planned;
}

boost::asio::awaitable<Result<std::int64_t>> LocalController::AllocateProducerIds() {
  std::int64_t first = 0;
  auto plan = [this, &first](const MetadataImage& image) {
    first = image.next_producer_id();
    protocol::ProducerIdsRecord record;
    record.broker_id = config_.node_id.value();
    record.broker_epoch = image.brokers().at(config_.node_id).epoch;
    record.next_producer_id = first + kProducerIdBlockLength;
    return Planned{.records = {record}};
  };
  auto start = [this, plan](auto done) { Enqueue({plan, std::move(done)}); };
  const Status written = co_await AwaitCallback<Status>(start);
  GNEISS_CO_RETURN_IF_ERROR(written);
  co_return first;
}

void LocalController::Enqueue(Change change) {
  Status posted;
  {
    const MutexLock lock(queue_mutex_);
    if (queue_.empty()) posted = worker_.Post([this] { Commit(TakeGroup()); });
    if (posted) return queue_.push_back(std::move(change));
  }
  change.respond(posted);
}

std::vector<LocalController::Change> LocalController::TakeGroup() {
  const MutexLock lock(queue_mutex_);
  return std::exchange(queue_, {});
}

void LocalController::Commit(std::vector<Change> group) {
  std::vector<std::shared_ptr<void>> held;
  MetadataFold fold(*image());
  std::vector<std::string> records;
  std::vector<Uuid> removed;
  std::vector<Status> outcomes(group.size());
  const Offset first = log_.log_end();
  for (std::size_t i = 0; i < group.size(); ++i) {
    const auto [planned, resources] = group[i].plan(fold.image());
    held.push_back(resources);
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
    // Also a plan without records fails: it may rely on those of an earlier one.
    group[i].respond(outcomes[i] ? written : outcomes[i]);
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
