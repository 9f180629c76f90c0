// SPDX-License-Identifier: Apache-2.0
#include "server/upstream/topics/linked_topics.h"

#include <algorithm>
#include <cstddef>
#include <map>
#include <utility>

#include <glog/logging.h>

#include "server/base/text.h"
#include "server/cluster/controller/refused_answers.h"
#include "server/metadata/metadata_source.h"
#include "server/upstream/client/upstream_client.h"

namespace gneiss::server {
namespace {

constexpr std::size_t kQueuedLookupNamesMax = 10'000;

// One result for each topic of the request, whatever upstream has sent. Topic ids are local.
protocol::CreateTopicsResponse LocalizeCreated(const protocol::CreateTopicsRequest& request,
                                               const protocol::CreateTopicsResponse& upstream,
                                               const MetadataImage& image) {
  std::map<std::string_view, const protocol::CreateTopicsResponse::CreatableTopicResult*> results;
  for (const auto& result : upstream.topics) results[result.name] = &result;
  protocol::CreateTopicsResponse response = server::Refused<protocol::CreateTopicsResponse>(
      request, {ErrorCode::kUnknownServerError, "Missing from the upstream cluster's response."});
  for (auto& result : response.topics) {
    const auto found = results.find(result.name);
    if (found == results.end()) continue;
    result = *found->second;
    if (result.error_code == ToWire(ErrorCode::kTopicAlreadyExists))
      result.error_message = result.error_message.value_or("") + kExistsUpstreamHint;
    const auto copy = image.FindTopic(result.name);
    result.topic_id = copy != nullptr && result.error_code == 0 ? copy->id : Uuid();
  }
  return response;
}

void ReportDeniedCreation(ProblemLog& problems, const std::string& topic) {
  problems.Count();
  LOG_EVERY_T(WARNING, 600) << "upstream denies creation topic=" << Quotable(topic)
                            << ": create it there, or allow the upstream user Create";
}

}  // namespace

LinkedTopics::LinkedTopics(Parts parts)
    : parts_(std::move(parts)), sync_(parts_), refresher_(parts_, sync_) {}

LinkedTopics::~LinkedTopics() { Stop(); }

void LinkedTopics::Start() { refresher_.Start(); }

// What is queued still runs, and fails at once.
void LinkedTopics::Stop() {
  worker_.RequestStop();
  refresher_.Stop();
  worker_.Stop();
}

bool LinkedTopics::HasCopyPattern() const {
  const UpstreamConfig& config = parts_.client.config();
  return !config.cache_topics.empty() || !config.mirror_topics.empty();
}

bool LinkedTopics::LooksUpFor(std::string_view client_id) const {
  return HasCopyPattern() && !parts_.client.IsUpstreamsClientId(client_id);
}

void LinkedTopics::LookUp(TopicLookup lookup, LookedUp done) {
  {
    const MutexLock lock(mutex_);
    const bool is_slow = busy_since_ && Clock::System().Now() - *busy_since_ > kTopicLookupWaitMax;
    if ((!is_slow || lookup.always_waits) && work_.lookup.names.size() < kQueuedLookupNamesMax &&
        (!work_.waiters.empty() || worker_.Post([this] { RunMergedLookups(); }))) {
      work_.lookup.all = work_.lookup.all || lookup.all;
      work_.lookup.names.merge(lookup.names);
      work_.lookup.creatable.merge(lookup.creatable);
      work_.waiters.push_back(std::move(done));
      return;
    }
  }
  done({});
}

void LinkedTopics::Create(protocol::CreateTopicsRequest request, Created done) {
  Refusal refusal{ErrorCode::kPolicyViolation,
                  "A topic of this name is created upstream, and upstream.read.only is set."};
  if (!parts_.client.config().read_only) {
    const Status posted = worker_.Post([this, request, done] {
      SetBusySince(Clock::System().Now());
      protocol::CreateTopicsResponse response = RunCreation(request);
      SetBusySince(std::nullopt);
      done(std::move(response));
    });
    if (posted) return;
    refusal = {ErrorCode::kRequestTimedOut, "The request cannot be sent upstream now."};
  }
  done(server::Refused<protocol::CreateTopicsResponse>(request, refusal));
}

void LinkedTopics::SetBusySince(std::optional<TimePoint> time) {
  const MutexLock lock(mutex_);
  busy_since_ = time;
}

void LinkedTopics::RunMergedLookups() {
  Work work;
  {
    const MutexLock lock(mutex_);
    busy_since_ = Clock::System().Now();
    std::swap(work, work_);
  }
  const TopicErrors errors = RunLookup(work.lookup);
  SetBusySince(std::nullopt);
  for (const auto& done : work.waiters) done(errors);
}

TopicErrors LinkedTopics::RunLookup(const TopicLookup& lookup) {
  TopicErrors errors;
  if (!lookup.names.empty()) {
    AutoCreate(lookup.creatable);
    const auto topics = parts_.client.DescribeTopics({lookup.names.begin(), lookup.names.end()});
    if (!topics) return errors;
    for (const client::TopicPtr& topic : *topics) {
      if (topic->is_internal || topic->error == ErrorCode::kUnknownTopicOrPartition) {
        errors[topic->name] = ErrorCode::kUnknownTopicOrPartition;
      }
      if (topic->error != ErrorCode::kTopicAuthorizationFailed) continue;
      errors[topic->name] = topic->error;
      parts_.client.problems().Count();
      // Clients choose these names, so there is one line for all of them.
      LOG_EVERY_T(WARNING, 600) << "upstream denies access topic=" << topic->name
                                << ": allow the upstream user Read on the topic";
    }
    sync_.CreateCopies(*topics);
  }
  if (!lookup.all) return errors;
  const auto listed = parts_.client.ListTopics();
  if (!listed) return errors;
  refresher_.CheckCaches(*listed);
  sync_.AddPartitions(*listed);
  sync_.CreateCopies(*listed);
  return errors;
}

// By Metadata, so that upstream's auto.create.topics.enable and defaults apply.
void LinkedTopics::AutoCreate(const std::set<std::string>& names) const {
  if (names.empty() || parts_.client.config().read_only) return;
  const auto response =
      parts_.client.To(kAnyUpstreamBroker)
          .Call(client::Metadata{.topics = std::vector(names.begin(), names.end()),
                                 .allow_auto_topic_creation = true});
  if (!response) return;
  for (const auto& topic : response->topics) {
    if (topic.error_code != ToWire(ErrorCode::kTopicAuthorizationFailed)) continue;
    ReportDeniedCreation(parts_.client.problems(), topic.name.value_or(""));
  }
}

protocol::CreateTopicsResponse LinkedTopics::RunCreation(
    const protocol::CreateTopicsRequest& request) {
  TopicLookup lookup;
  for (const auto& topic : request.topics) lookup.names.insert(topic.name);
  // This also finds the current controller.
  if (!parts_.client.DescribeTopics({*lookup.names.begin()})) {
    return server::Refused<protocol::CreateTopicsResponse>(
        request, {ErrorCode::kBrokerNotAvailable,
                  "A topic of this name is created in the upstream cluster, "
                  "which cannot be reached."});
  }
  const auto response =
      parts_.client.To(parts_.client.controller()).Call<protocol::CreateTopicsResponse>(request);
  if (!response) return UpstreamCreationTimedOut(request);
  for (const auto& topic : response->topics) {
    if (topic.error_code != ToWire(ErrorCode::kTopicAuthorizationFailed)) continue;
    ReportDeniedCreation(parts_.client.problems(), topic.name);
  }
  if (!request.validate_only) RunLookup(lookup);
  return LocalizeCreated(request, *response, *parts_.metadata.image());
}

protocol::CreateTopicsResponse UpstreamCreationTimedOut(
    const protocol::CreateTopicsRequest& request) {
  return server::Refused<protocol::CreateTopicsResponse>(
      request, {ErrorCode::kRequestTimedOut,
                "The upstream cluster did not respond: the topic may or may not "
                "have been created."});
}

}  // namespace gneiss::server
