// SPDX-License-Identifier: Apache-2.0
// The uploads that BackupService orders before group offsets, timers, a deletion and a shutdown.
#include <glog/logging.h>
#include <algorithm>
#include <future>
#include <map>
#include <utility>

#include "protocol/backup_actions.h"
#include "protocol/base/backoff.h"
#include "server/backup/backup_service.h"
#include "server/backup/saved_offsets.h"
#include "server/base/internal_topic_names.h"
#include "server/cluster/controller/tiering_plan.h"
#include "server/cluster/member/peer_calls.h"
#include "server/config/config_schema.h"
#include "server/config/tiering_rules.h"
#include "server/net/dispatch/broker.h"
#include "server/remote/store_settings.h"
#include "server/replica/partitions/partition_table.h"

namespace gneiss::server {
namespace {

constexpr Backoff kBackupPoll(std::chrono::milliseconds(1), std::chrono::milliseconds(50));
constexpr std::int8_t kInternalJob = -1;
// For the controller, after the uploads. It passes only if the deleting broker cannot cancel.
constexpr std::chrono::seconds kDeletionTimeMax{30};
constexpr std::chrono::minutes kOrderedUploadTimeMax{5};

protocol::BackupRequest BackupRequestFor(protocol::BackupAction action) {
  protocol::BackupRequest request;
  request.action = std::to_underlying(action);
  return request;
}

// Empty if there is none.
std::string FirstProblem(const protocol::BackupResponse& response) {
  if (response.job != 0) return "it was not finished in time";
  if (!response.problems.empty()) return response.problems.front();
  for (const auto& one : response.partitions) {
    if (!one.problem.empty())
      return one.topic + "-" + std::to_string(one.partition) + ": " + one.problem;
  }
  return response.error_text;
}

}  // namespace

// A broker that hangs holds up no other.
std::vector<protocol::BackupResponse> BackupService::CallAll(const MetadataImage& image,
                                                             protocol::BackupRequest request,
                                                             TimePoint deadline) {
  const BrokerId self = broker_.config().node_id;
  std::map<BrokerId, std::future<Result<Response>>> pending;
  const auto send = [&](BrokerId id, std::int64_t job) {
    std::promise<Result<Response>> promise;
    pending[id] = promise.get_future();
    request.job = job;
    if (id == self) return promise.set_value(Serve(request));
    broker_.peer_calls()->Send<Response>(
        id, request, [promise = std::move(promise)](Result<Response> response) mutable {
          promise.set_value(std::move(response));
        });
  };
  for (const auto& [id, broker] : image.brokers()) {
    if (id == self ||
        (broker_.peer_calls() != nullptr && !broker.fenced && RegistersTiering(broker)))
      send(id, 0);
  }
  std::vector<Response> responses;
  for (Backoff poll = kBackupPoll;
       !pending.empty() && !jobs_.is_stopping() && poll.Sleep(deadline);) {
    for (auto& [id, future] : std::exchange(pending, {})) {
      if (future.wait_for(std::chrono::seconds(0)) != std::future_status::ready) {
        pending[id] = std::move(future);
      } else if (Result<Response> response = future.get(); response && response->job != 0) {
        send(id, response->job);
      } else if (response) {  // otherwise its partitions are missing
        responses.push_back(std::move(*response));
      }
    }
  }
  return responses;
}

Status BackupService::RunEverywhereOnce(const protocol::BackupRequest& request,
                                        TimePoint deadline) {
  const MetadataImagePtr image = broker_.metadata().image();
  std::set<TopicPartition> done;
  for (const Response& response : CallAll(*image, request, deadline)) {
    if (const std::string problem = FirstProblem(response); !problem.empty())
      return Fail(Errc::kStorage, problem);
    for (const auto& one : response.partitions)
      done.insert({one.topic, PartitionId(one.partition)});
  }
  for (const auto& [name, topic] : image->topics()) {
    if (request.topics.empty() ? IsInternalTopic(name)
                               : std::ranges::count(request.topics, name) == 0)
      continue;
    for (std::int32_t i = 0; i < std::ssize(topic->partitions); ++i) {
      const TopicPartition tp{name, PartitionId(i)};
      if (done.contains(tp)) continue;
      if (!IsInBucket(*image, name)) break;
      return Fail(Errc::kNotLeader, "no leader has uploaded " + tp.ToString() + " in time");
    }
  }
  return {};
}

// Leaders may be moving. Only a deletion has no later attempt.
Status BackupService::RunEverywhere(const protocol::BackupRequest& request, TimePoint deadline) {
  for (Backoff backoff(std::chrono::milliseconds(100), std::chrono::milliseconds(400));;) {
    Status ran = RunEverywhereOnce(request, deadline);
    const bool gives_up =
        backoff.is_at_max() &&
        request.action != std::to_underlying(protocol::BackupAction::kPrepareDeletion);
    if (ran || ran.error().code != Errc::kNotLeader || gives_up || jobs_.is_stopping() ||
        !backoff.Sleep(deadline))
      return ran;
  }
}

// Twice: Kafka Streams may delete records of a repartition topic before the first round uploads
// them, and has then written their results.
Status BackupService::UploadTransactions(const std::set<ProducerId>& producers) {
  protocol::BackupRequest request = BackupRequestFor(protocol::BackupAction::kUpload);
  for (const ProducerId id : producers) request.producer_ids.push_back(id.value());
  for (int round = 0; round < 2; ++round) {
    const Status ran = RunEverywhere(request, Clock::System().Now() + kOrderedUploadTimeMax);
    if (!ran)
      return Fail(Errc::kStorage, "group offsets wait for the results of their transactions: " +
                                      ran.error().detail);
  }
  return {};
}

Status BackupService::UploadTopic(const std::string& topic) {
  if (!IsInBucket(*broker_.metadata().image(), topic)) return {};
  protocol::BackupRequest request = BackupRequestFor(protocol::BackupAction::kUpload);
  request.topics = {topic};
  request.awaits_transactions = true;
  const Status ran = RunEverywhere(request, Clock::System().Now() + kOrderedUploadTimeMax);
  if (ran) return {};
  return Fail(Errc::kStorage, "timers wait for the upload of their target: " + ran.error().detail);
}

std::chrono::milliseconds BackupService::FinalUploadTimeout() const {
  return std::chrono::milliseconds(ConfigInteger(remote::StaticSetting(
      broker_.config().static_values, "gneiss.remote.final.upload.timeout.ms")));
}

std::function<bool()> BackupService::StartFinalUpload(const char* before, TimePoint deadline,
                                                      BackupJobs::Work work) {
  const bool has_bucket = !tier_.is_detached() && HasRemoteOwner(*broker_.metadata().image());
  if (!has_bucket || Clock::System().Now() >= deadline) return [] { return true; };
  return [this, before, deadline, started = jobs_.Start(kInternalJob, std::move(work))] {
    const Response response = started.job == 0 ? started : jobs_.Poll(kInternalJob, started.job);
    if (response.job != 0 && Clock::System().Now() < deadline) return false;
    const std::string problem = FirstProblem(response);
    LOG_IF(WARNING, !problem.empty())
        << "tiered storage: not all was uploaded before " << before << ": " << problem;
    return true;
  };
}

std::function<bool()> BackupService::PrepareDeletion(std::vector<std::string> topics,
                                                     std::chrono::milliseconds time_max) {
  const MetadataImagePtr image = broker_.metadata().image();
  std::erase_if(topics, [&](const std::string& one) { return image->FindTopic(one) == nullptr; });
  const TimePoint deadline = Clock::System().Now() + std::min(time_max, FinalUploadTimeout());
  return StartFinalUpload("a deletion", deadline, [=, this](const GoesOn&) -> Result<Response> {
    protocol::BackupRequest request = BackupRequestFor(protocol::BackupAction::kPrepareDeletion);
    for (const std::string& name : std::set(topics.begin(), topics.end())) {
      if (IsInBucket(*image, name)) request.topics.push_back(name);
    }
    if (!request.topics.empty()) GNEISS_RETURN_IF_ERROR(RunEverywhere(request, deadline));
    return Response();
  });
}

std::function<bool()> BackupService::CancelDeletion(std::vector<std::string> topics) {
  const MetadataImagePtr image = broker_.metadata().image();
  std::erase_if(topics, [&](const std::string& one) { return !IsInBucket(*image, one); });
  if (topics.empty()) return [] { return true; };
  protocol::BackupRequest request = BackupRequestFor(protocol::BackupAction::kCancelDeletion);
  request.topics = std::move(topics);
  const TimePoint deadline = Clock::System().Now() + FinalUploadTimeout();
  return StartFinalUpload("a refused deletion", deadline, [=, this](const GoesOn&) {
    CallAll(*image, request, deadline);
    return Response();
  });
}

// Followers too, since one may be elected before the deletion.
void BackupService::RefuseAppends(const std::vector<std::string>& topics,
                                  std::optional<TimePoint> until) {
  const MetadataImagePtr image = broker_.metadata().image();
  for (const std::string& name : topics) {
    const auto topic = image->FindTopic(name);
    for (std::int32_t i = 0; topic != nullptr && i < std::ssize(topic->partitions); ++i) {
      if (const PartitionPtr replica = broker_.partitions().FindReplica(name, PartitionId(i)))
        engine::RefuseAppendsUntil(*replica->log, until);
    }
  }
}

Result<protocol::BackupResponse> BackupService::ServeDeletion(
    const protocol::BackupRequest& request, const GoesOn& goes_on) {
  RefuseAppends(request.topics, Clock::System().Now() + FinalUploadTimeout() + kDeletionTimeMax);
  GNEISS_RETURN_IF_ERROR(SyncCatalog());
  const Status saved = SaveGroupOffsets(broker_, offsets_, *tier_.store(), request.topics);
  Response response = ServePartitions(request, goes_on);
  if (!saved) response.problems.push_back("cannot save group offsets: " + saved.error().detail);
  return response;
}

void BackupService::UploadBeforeStop(bool is_last) {
  const TimePoint began = Clock::System().Now();
  const auto is_over = StartFinalUpload(
      "the shutdown", began + FinalUploadTimeout() - stop_time_, [=, this](const GoesOn& goes_on) {
        Response response =
            ServePartitions(BackupRequestFor(protocol::BackupAction::kUpload), goes_on);
        if (is_last) tier_.ReportStop();
        return response;
      });
  for (Backoff poll = kBackupPoll; !is_over();) poll.Sleep();
  stop_time_ += Clock::System().Now() - began;
}

}  // namespace gneiss::server
