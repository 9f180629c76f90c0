// SPDX-License-Identifier: Apache-2.0
#include "server/cluster/member/forwarding_controller.h"

#include <algorithm>
#include <array>
#include <chrono>
#include <string>
#include <type_traits>
#include <utility>

#include <glog/logging.h>
#include <pthread.h>

#include "protocol/error_codes.h"
#include "protocol/messages/allocate_producer_ids.h"
#include "server/base/limits.h"
#include "server/base/loops/await_callback.h"
#include "server/cluster/controller/reassignments.h"
#include "server/cluster/controller/refused_answers.h"
#include "server/cluster/member/envelope.h"
#include "server/metadata/metadata_records.h"

namespace gneiss::server {
namespace {

namespace asio = boost::asio;

// Clients give a request 30 seconds.
constexpr std::chrono::seconds kForwardedCallMax{25};
// What was changed is on its way here already: a few milliseconds.
constexpr std::chrono::seconds kOwnMetadataWaitMax{1};

template <class... Requests>
constexpr std::array<std::int16_t, sizeof...(Requests)> kKeysOf{Requests::kApiKey...};
constexpr std::array kForwarded =
    kKeysOf<protocol::AddRaftVoterRequest, protocol::AlterClientQuotasRequest,
            protocol::AlterConfigsRequest, protocol::AlterPartitionReassignmentsRequest,
            protocol::AlterUserScramCredentialsRequest, protocol::CreateAclsRequest,
            protocol::CreateDelegationTokenRequest, protocol::CreatePartitionsRequest,
            protocol::CreateTopicsRequest, protocol::DeleteAclsRequest,
            protocol::DeleteTopicsRequest, protocol::DescribeQuorumRequest,
            protocol::ElectLeadersRequest, protocol::ExpireDelegationTokenRequest,
            protocol::IncrementalAlterConfigsRequest, protocol::RenewDelegationTokenRequest,
            protocol::RemoveRaftVoterRequest, protocol::UnregisterBrokerRequest,
            protocol::UnregisterControllerRequest, protocol::UpdateFeaturesRequest>;

// The answers as this broker's handlers expect them: in the order of the request. Kafka's
// controllers have an order of their own.
template <class Request, class Response>
void KeepOrder(const Request& /*request*/, Response& /*response*/) {}

void KeepOrder(const protocol::IncrementalAlterConfigsRequest& request,
               protocol::IncrementalAlterConfigsResponse& response) {
  using Answer = protocol::IncrementalAlterConfigsResponse::AlterConfigsResourceResponse;
  std::map<std::pair<std::int8_t, std::string>, const Answer*> answers;
  for (const Answer& answer : response.responses) {
    answers[{answer.resource_type, answer.resource_name}] = &answer;
  }
  protocol::IncrementalAlterConfigsResponse ordered = server::Refused(
      request, {ErrorCode::kUnknownServerError, "Missing from the controller's response."});
  for (Answer& answer : ordered.responses) {
    const auto found = answers.find({answer.resource_type, answer.resource_name});
    if (found != answers.end()) answer = *found->second;
  }
  response.responses = std::move(ordered.responses);
}

// What a client is told when there is no answer.
Refusal RefusalOf(const Error& error) {
  switch (error.code) {
    case Errc::kUnsupportedVersion:
      return {ErrorCode::kUnsupportedVersion, "The controller does not support this version."};
    case Errc::kInvalidArgument:
    case Errc::kMalformed:
      return {ErrorCode::kUnknownServerError, "The controller did not accept the request."};
    default:
      return {ErrorCode::kRequestTimedOut,
              "The controller did not respond: the request may or may not have been applied."};
  }
}

}  // namespace

ForwardingController::ForwardingController(Parts parts) : parts_(std::move(parts)) {
  for (int i = 0; i < limits::kForwardingThreads; ++i) {
    channels_.push_back(std::make_unique<ControllerChannel>(parts_.quorum, parts_.options));
    threads_.emplace_back([this, &channel = *channels_.back()] { Run(channel); });
  }
}

ForwardingController::~ForwardingController() { Stop(); }

void ForwardingController::Start() {
  parts_.metadata.Subscribe([this](const MetadataImage&, const MetadataImage& after) {
    const MutexLock lock(mutex_);
    applied_ = after.offset();
    applied_more_.NotifyAll();
  });
  {
    const MutexLock lock(mutex_);
    applied_ = std::max(applied_.value_or(kNoOffset), parts_.metadata.image()->offset());
  }
  // Connects, so that the controller's versions are known before a client asks for them.
  Enqueue([this](Result<Line> line) {
    if (line) AwaitOwnMetadata(*line);
  });
}

void ForwardingController::Stop() {
  {
    const MutexLock lock(mutex_);
    if (std::exchange(stopping_, true)) return;
    filled_.NotifyAll();
    applied_more_.NotifyAll();
  }
  for (const auto& channel : channels_) channel->Stop();
  for (std::thread& thread : threads_) thread.join();
  std::deque<Waiting> left;
  {
    const MutexLock lock(mutex_);
    left.swap(waiting_);
  }
  for (Waiting& one : left) one.call(Fail(Errc::kShuttingDown, "the broker is shutting down"));
}

// --- the threads ---

void ForwardingController::Enqueue(Call call) {
  Error refusal{Errc::kShuttingDown, "the broker is shutting down"};
  {
    const MutexLock lock(mutex_);
    if (!stopping_ && waiting_.size() < limits::kForwardedCallsMax) {
      waiting_.push_back({Clock::System().Now() + kForwardedCallMax, std::move(call)});
      filled_.NotifyOne();
      return;
    }
    if (!stopping_) refusal = {Errc::kResourceExhausted, "too many requests are queued"};
  }
  call(std::unexpected(std::move(refusal)));
}

void ForwardingController::Run(ControllerChannel& channel) {
  ::pthread_setname_np(::pthread_self(), "forward");
  while (true) {
    Waiting next;
    {
      const MutexLock lock(mutex_);
      while (waiting_.empty() && !stopping_) filled_.Wait(mutex_);
      if (stopping_) return;
      next = std::move(waiting_.front());
      waiting_.pop_front();
    }
    next.call(Line{channel, next.deadline});
  }
}

// --- one call ---

template <class Response, class Request>
asio::awaitable<Response> ForwardingController::Forward(ControllerRequest who, Request request,
                                                        Repeat repeat, Effect effect) {
  auto start = [this, who = std::move(who), request = std::move(request), repeat,
                effect](auto done) mutable {
    Enqueue([this, who = std::move(who), request = std::move(request), repeat, effect,
             done = std::move(done)](Result<Line> line) mutable {
      Result<Response> answer = std::unexpected(line ? Error() : line.error());
      if (line) answer = Ask<Response>(*line, who, request, repeat);
      if (answer && effect == Effect::kChange) AwaitOwnMetadata(*line);
      if (answer) {
        KeepOrder(request, *answer);
        return done(std::move(*answer));
      }
      LOG_EVERY_T(WARNING, 10) << "no response from the controller request=" << Request::kName
                               << " error=" << answer.error().detail;
      done(RefusedAnswer<Response>(request, RefusalOf(answer.error())));
    });
  };
  return AwaitCallback<Response>(std::move(start));
}

template <class Response, class Request>
Result<Response> ForwardingController::Send(const Line& line, const Request& request,
                                            Repeat repeat) {
  const auto left =
      std::chrono::duration_cast<std::chrono::milliseconds>(line.deadline - Clock::System().Now());
  Result<Response> answer = line.channel.Call<Response>(request, left, repeat);
  NoteVersions(line.channel);
  return answer;
}

template <class Response, class Request>
Result<Response> ForwardingController::Ask(const Line& line, const ControllerRequest& who,
                                           const Request& request, Repeat repeat) {
  if (!who.client) return Send<Response>(line, request, repeat);
  std::int16_t version = who.version;
  if (version == kAnyVersion) {
    const std::optional<ServedVersions> served = VersionsOf(Request::kApiKey);
    version = std::min(Request::kMaxVersion, served ? served->max : Request::kMaxVersion);
  }
  GNEISS_ASSIGN_OR_RETURN(const protocol::EnvelopeRequest envelope,
                          InEnvelope(*who.client, request, version));
  GNEISS_ASSIGN_OR_RETURN(const auto answer,
                          Send<protocol::EnvelopeResponse>(line, envelope, repeat));
  const ErrorCode error = protocol::ErrorCodeFromWire(answer.error_code);
  if (error == ErrorCode::kNone) return OpenEnvelope<Response>(answer, version);
  const bool is_version = error == ErrorCode::kUnsupportedVersion;
  return Fail(is_version ? Errc::kUnsupportedVersion : Errc::kInvalidArgument,
              "the controller refuses the envelope: " + std::string(ToString(error)));
}

void ForwardingController::NoteVersions(const ControllerChannel& channel) {
  const protocol::ApiVersionsResponse* const told = channel.versions();
  if (told == nullptr) return;
  const MutexLock lock(mutex_);
  versions_.clear();
  for (const auto& api : told->api_keys) {
    if (std::ranges::find(kForwarded, api.api_key) == kForwarded.end()) continue;
    versions_[api.api_key] = {api.min_version, api.max_version};
  }
}

std::optional<Controller::ServedVersions> ForwardingController::VersionsOf(
    std::int16_t api_key) const {
  const MutexLock lock(mutex_);
  const auto found = versions_.find(api_key);
  return found == versions_.end() ? std::nullopt : std::optional(found->second);
}

// The controller has answered, so what it has changed lies below the high watermark of now.
void ForwardingController::AwaitOwnMetadata(const Line& line) {
  protocol::DescribeQuorumRequest request;
  auto& topic = request.topics.emplace_back();
  topic.topic_name = kMetadataTopic;
  topic.partitions.emplace_back();
  const auto quorum = Send<protocol::DescribeQuorumResponse>(
      {line.channel, Clock::System().Now() + kOwnMetadataWaitMax}, request, Repeat::kYes);
  if (!quorum || quorum->topics.empty() || quorum->topics.front().partitions.empty()) return;
  const Offset last(quorum->topics.front().partitions.front().high_watermark - 1);
  const TimePoint end = Clock::System().Now() + kOwnMetadataWaitMax;
  const MutexLock lock(mutex_);
  while (!stopping_ && applied_ && *applied_ < last) {
    const auto left = end - Clock::System().Now();
    if (left.count() <= 0) return;
    applied_more_.WaitFor(mutex_, left);
  }
}

// --- the requests ---

asio::awaitable<protocol::CreateTopicsResponse> ForwardingController::CreateTopics(
    ControllerRequest who, protocol::CreateTopicsRequest request) {
  // The broker itself is content if the topic is there.
  const Repeat repeat = who.client ? Repeat::kNo : Repeat::kYes;
  return Forward<protocol::CreateTopicsResponse>(std::move(who), std::move(request), repeat);
}

asio::awaitable<protocol::DeleteTopicsResponse> ForwardingController::DeleteTopics(
    ControllerRequest who, protocol::DeleteTopicsRequest request) {
  return Forward<protocol::DeleteTopicsResponse>(std::move(who), std::move(request), Repeat::kNo);
}

asio::awaitable<protocol::CreatePartitionsResponse> ForwardingController::CreatePartitions(
    ControllerRequest who, protocol::CreatePartitionsRequest request) {
  return Forward<protocol::CreatePartitionsResponse>(std::move(who), std::move(request),
                                                     Repeat::kNo);
}

asio::awaitable<protocol::IncrementalAlterConfigsResponse>
ForwardingController::IncrementalAlterConfigs(ControllerRequest who,
                                              protocol::IncrementalAlterConfigsRequest request) {
  return Forward<protocol::IncrementalAlterConfigsResponse>(std::move(who), std::move(request),
                                                            Repeat::kYes);
}

asio::awaitable<protocol::AlterConfigsResponse> ForwardingController::AlterConfigs(
    ControllerRequest who, protocol::AlterConfigsRequest request) {
  return Forward<protocol::AlterConfigsResponse>(std::move(who), std::move(request), Repeat::kYes);
}

asio::awaitable<protocol::AlterClientQuotasResponse> ForwardingController::AlterClientQuotas(
    ControllerRequest who, protocol::AlterClientQuotasRequest request) {
  return Forward<protocol::AlterClientQuotasResponse>(std::move(who), std::move(request),
                                                      Repeat::kYes);
}

asio::awaitable<protocol::AlterUserScramCredentialsResponse>
ForwardingController::AlterUserScramCredentials(
    ControllerRequest who, protocol::AlterUserScramCredentialsRequest request) {
  return Forward<protocol::AlterUserScramCredentialsResponse>(std::move(who), std::move(request),
                                                              Repeat::kNo);
}

asio::awaitable<protocol::CreateDelegationTokenResponse>
ForwardingController::CreateDelegationToken(ControllerRequest who,
                                            protocol::CreateDelegationTokenRequest request) {
  return Forward<protocol::CreateDelegationTokenResponse>(std::move(who), std::move(request),
                                                          Repeat::kNo);
}

asio::awaitable<protocol::RenewDelegationTokenResponse> ForwardingController::RenewDelegationToken(
    ControllerRequest who, protocol::RenewDelegationTokenRequest request) {
  return Forward<protocol::RenewDelegationTokenResponse>(std::move(who), std::move(request),
                                                         Repeat::kNo);
}

asio::awaitable<protocol::ExpireDelegationTokenResponse>
ForwardingController::ExpireDelegationToken(ControllerRequest who,
                                            protocol::ExpireDelegationTokenRequest request) {
  return Forward<protocol::ExpireDelegationTokenResponse>(std::move(who), std::move(request),
                                                          Repeat::kNo);
}

asio::awaitable<protocol::CreateAclsResponse> ForwardingController::CreateAcls(
    ControllerRequest who, protocol::CreateAclsRequest request) {
  return Forward<protocol::CreateAclsResponse>(std::move(who), std::move(request), Repeat::kYes);
}

asio::awaitable<protocol::DeleteAclsResponse> ForwardingController::DeleteAcls(
    ControllerRequest who, protocol::DeleteAclsRequest request) {
  return Forward<protocol::DeleteAclsResponse>(std::move(who), std::move(request), Repeat::kNo);
}

asio::awaitable<protocol::ElectLeadersResponse> ForwardingController::ElectLeaders(
    ControllerRequest who, protocol::ElectLeadersRequest request) {
  return Forward<protocol::ElectLeadersResponse>(std::move(who), std::move(request), Repeat::kNo);
}

asio::awaitable<protocol::AlterPartitionReassignmentsResponse>
ForwardingController::AlterPartitionReassignments(
    ControllerRequest who, protocol::AlterPartitionReassignmentsRequest request) {
  return Forward<protocol::AlterPartitionReassignmentsResponse>(std::move(who), std::move(request),
                                                                Repeat::kYes);
}

asio::awaitable<protocol::ListPartitionReassignmentsResponse>
ForwardingController::ListPartitionReassignments(
    ControllerRequest, protocol::ListPartitionReassignmentsRequest request) {
  // Everything is known here, also while there is no controller: tools that describe topics ask.
  co_return AnswerListReassignments(*parts_.metadata.image(), request);
}

asio::awaitable<protocol::DescribeQuorumResponse> ForwardingController::DescribeQuorum(
    ControllerRequest who, protocol::DescribeQuorumRequest request) {
  return Forward<protocol::DescribeQuorumResponse>(std::move(who), std::move(request), Repeat::kYes,
                                                   Effect::kNone);
}

asio::awaitable<protocol::UpdateFeaturesResponse> ForwardingController::UpdateFeatures(
    ControllerRequest who, protocol::UpdateFeaturesRequest request) {
  return Forward<protocol::UpdateFeaturesResponse>(std::move(who), std::move(request), Repeat::kNo);
}

asio::awaitable<protocol::UnregisterBrokerResponse> ForwardingController::UnregisterBroker(
    ControllerRequest who, protocol::UnregisterBrokerRequest request) {
  return Forward<protocol::UnregisterBrokerResponse>(std::move(who), std::move(request),
                                                     Repeat::kNo);
}

asio::awaitable<std::optional<protocol::AddRaftVoterResponse>> ForwardingController::AddRaftVoter(
    ControllerRequest who, protocol::AddRaftVoterRequest request) {
  co_return co_await Forward<protocol::AddRaftVoterResponse>(std::move(who), std::move(request),
                                                             Repeat::kNo);
}

asio::awaitable<std::optional<protocol::RemoveRaftVoterResponse>>
ForwardingController::RemoveRaftVoter(ControllerRequest who,
                                      protocol::RemoveRaftVoterRequest request) {
  co_return co_await Forward<protocol::RemoveRaftVoterResponse>(std::move(who), std::move(request),
                                                                Repeat::kNo);
}

asio::awaitable<std::optional<protocol::UnregisterControllerResponse>>
ForwardingController::UnregisterController(ControllerRequest who,
                                           protocol::UnregisterControllerRequest request) {
  co_return co_await Forward<protocol::UnregisterControllerResponse>(
      std::move(who), std::move(request), Repeat::kNo);
}

// --- producer ids ---

asio::awaitable<Result<std::int64_t>> ForwardingController::AllocateProducerIds() {
  auto start = [this](auto done) {
    Enqueue([this, done = std::move(done)](const Result<Line>& line) mutable {
      done(line ? TakeProducerIds(*line) : std::unexpected(line.error()));
    });
  };
  return AwaitCallback<Result<std::int64_t>>(std::move(start));
}

// A block of which nobody hears is lost, as is the rest of one when a broker stops.
Result<std::int64_t> ForwardingController::TakeProducerIds(const Line& line) {
  protocol::AllocateProducerIdsRequest request;
  request.broker_id = parts_.self.value();
  request.broker_epoch = parts_.broker_epoch();
  GNEISS_ASSIGN_OR_RETURN(const auto block,
                          Send<protocol::AllocateProducerIdsResponse>(line, request, Repeat::kYes));
  const ErrorCode error = protocol::ErrorCodeFromWire(block.error_code);
  if (error != ErrorCode::kNone) {
    return Fail(Errc::kInvalidArgument,
                "cannot allocate producer ids: " + std::string(ToString(error)));
  }
  if (block.producer_id_len < kProducerIdBlockLength) {
    return Fail(Errc::kInvalidArgument, "the controller allocates only " +
                                            std::to_string(block.producer_id_len) +
                                            " producer ids at once");
  }
  return block.producer_id_start;
}

}  // namespace gneiss::server
