// SPDX-License-Identifier: Apache-2.0
#include "server/cluster/member/forwarding_controller.h"

#include <algorithm>
#include <chrono>
#include <string>
#include <type_traits>
#include <utility>

#include <glog/logging.h>

#include "protocol/error_codes.h"
#include "server/base/limits.h"
#include "server/base/loops/await_callback.h"
#include "server/cluster/controller/api_list.h"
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

// Reassignments are known here, also while there is no controller: tools that describe topics ask.
bool IsForwarded(ApiKey key) {
  return AdminApis::Has(key) && key != ApiKey::kListPartitionReassignments;
}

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
  auto ordered = server::Refused<protocol::IncrementalAlterConfigsResponse>(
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

ForwardingController::ForwardingController(Parts parts)
    : parts_(std::move(parts)),
      worker_("forward", {.threads_max = limits::kForwardingThreads,
                          .queued_max = limits::kForwardedCallsMax}) {
  for (int i = 0; i < limits::kForwardingThreads; ++i) {
    channels_.push_back(std::make_unique<ControllerChannel>(parts_.quorum, parts_.options));
    idle_.push_back(channels_.back().get());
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
    worker_.RequestStop();
    applied_more_.NotifyAll();
  }
  for (const auto& channel : channels_) channel->Stop();
  worker_.Stop();
}

// --- the threads ---

void ForwardingController::Enqueue(Call call) {
  const auto shared = std::make_shared<Call>(std::move(call));
  const TimePoint deadline = Clock::System().Now() + kForwardedCallMax;
  const Status posted = worker_.Post([this, shared, deadline] { Run(*shared, deadline); });
  if (!posted) (*shared)(std::unexpected(posted.error()));
}

void ForwardingController::Run(Call& call, TimePoint deadline) {
  if (worker_.is_stopping()) return call(Fail(Errc::kShuttingDown, "the broker is shutting down"));
  ControllerChannel* channel = nullptr;
  {
    const MutexLock lock(mutex_);
    CHECK(!idle_.empty()) << "more threads than channels";
    channel = idle_.back();
    idle_.pop_back();
  }
  call(Line{*channel, deadline});
  const MutexLock lock(mutex_);
  idle_.push_back(channel);
}

// --- one call ---

void ForwardingController::Serve(ControllerCall call, Resume done) {
  CHECK(AdminApis::Has(call.key()));
  if (!IsForwarded(call.key())) {
    AdminApis::Visit(call, [&]<class Request>(const Request& request, auto& response) {
      if constexpr (std::is_same_v<Request, protocol::ListPartitionReassignmentsRequest>) {
        response = AnswerListReassignments(*parts_.metadata.image(), request);
      }
    });
    return done();
  }
  Enqueue([this, call, done = std::move(done)](const Result<Line>& line) mutable {
    const Status forwarded = line ? Forward(*line, call) : std::unexpected(line.error());
    if (!forwarded) {
      std::string_view name;
      AdminApis::Visit(call, [&]<class Request>(const Request&, auto&) { name = Request::kName; });
      LOG_EVERY_T(WARNING, 10) << "no response from the controller request=" << name
                               << " error=" << forwarded.error().detail;
      RefuseCall(call, RefusalOf(forwarded.error()));
    }
    done();
  });
}

Status ForwardingController::Forward(const Line& line, const ControllerCall& call) {
  // The broker itself is content if the topic is there.
  const bool is_own_topic = call.key() == ApiKey::kCreateTopics && !call.who().client;
  const Repeat repeat =
      is_own_topic || AdminApis::IsIdempotent(call.key()) ? Repeat::kYes : Repeat::kNo;
  Status status;
  AdminApis::Visit(call, [&]<class Response>(const auto& request, Response& response) {
    if (Result<Response> received = Ask<Response>(line, call.who(), request, repeat)) {
      response = std::move(*received);
      KeepOrder(request, response);
    } else {
      status = std::unexpected(received.error());
    }
  });
  if (status && call.key() != ApiKey::kDescribeQuorum) AwaitOwnMetadata(line);
  return status;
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
    if (!IsForwarded(static_cast<ApiKey>(api.api_key))) continue;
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
  while (!worker_.is_stopping() && applied_ && *applied_ < last) {
    const auto left = end - Clock::System().Now();
    if (left.count() <= 0) return;
    applied_more_.WaitFor(mutex_, left);
  }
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
