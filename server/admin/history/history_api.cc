// SPDX-License-Identifier: Apache-2.0
#include "server/admin/history/history_api.h"

#include <functional>
#include <memory>
#include <string>
#include <utility>

#include "protocol/base/base64.h"
#include "protocol/base/json_string.h"
#include "protocol/messages/gneiss/read_history.h"
#include "protocol/records/murmur2.h"
#include "server/admin/console/json_api.h"
#include "server/base/error_mapping.h"
#include "server/base/limits.h"
#include "server/base/text.h"
#include "server/config/console_keys.h"
#include "server/config/event_topics.h"
#include "server/internal_client/internal_client.h"
#include "server/metadata/metadata_source.h"
#include "server/net/dispatch/broker.h"
#include "server/net/http/http_json.h"
#include "server/security/authorizer/access.h"

namespace gneiss::server {
namespace {

using protocol::ReadHistoryRequest;
using protocol::ReadHistoryResponse;

constexpr std::string_view kHistoryParameters[] = {"key", "key_base64", "from", "limit"};
constexpr std::int32_t kHistoryLimitDefault = 1000;

Result<ReadHistoryRequest> ParseHistoryRequest(const HttpRequest& http) {
  const HttpParameters& query = http.target.query;
  GNEISS_RETURN_IF_ERROR(console::CheckQueryNames(query, kHistoryParameters));
  if (query.contains("key") == query.contains("key_base64"))
    return Fail(Errc::kInvalidArgument, "give either the parameter key or key_base64");
  const std::optional<std::string> key =
      query.contains("key") ? query.at("key") : FromBase64(query.at("key_base64"));
  if (!key) return Fail(Errc::kInvalidArgument, "key_base64 must be padded Base64, with + as %2B");
  GNEISS_ASSIGN_OR_RETURN(const auto from, console::QueryInteger(query, "from"));
  GNEISS_ASSIGN_OR_RETURN(const auto limit,
                          console::QueryInteger(query, "limit", {1, limits::kHistoryRecordsMax}));
  return ReadHistoryRequest{
      .topic = http.path_parameters.at("topic"),
      .topic_id = {},
      .key = SharedBytes::CopyOf(*key),
      .from = from.value_or(0),
      .end = kNoOffset.value(),
      .limit = static_cast<std::int32_t>(limit.value_or(kHistoryLimitDefault)),
      .confirmed_epoch = kNoLeaderEpoch.value()};
}

void AppendBase64Field(const std::optional<SharedBytes>& bytes, std::string& out) {
  if (bytes) {
    out.append("\"").append(Base64(bytes->text())).append("\"");
  } else {
    out += "null";
  }
}

std::string HistoryJson(const ReadHistoryRequest& request, const ReadHistoryResponse& page) {
  const bool is_last = page.next < 0;
  std::string out = R"({"partition":)" + std::to_string(request.partition) + R"(,"key":)";
  AppendBase64Field(request.key, out);
  out += R"(,"records":[)";
  for (const auto& record : page.records) {
    if (&record != page.records.data()) out += ',';
    out.append(R"({"offset":)").append(std::to_string(record.offset));
    out.append(R"(,"timestamp":)").append(std::to_string(record.timestamp)).append(R"(,"value":)");
    AppendBase64Field(record.value, out);
    out += R"(,"headers":[)";
    for (const auto& header : record.headers) {
      out += &header == record.headers.data() ? R"({"key":)" : R"(,{"key":)";
      AppendJsonString(header.key.text(), out);
      out += R"(,"value":)";
      AppendBase64Field(header.value, out);
      out += '}';
    }
    out += "]}";
  }
  out.append(R"(],"next":)").append(is_last ? "null" : std::to_string(page.next));
  out.append(R"(,"expected_offset":)").append(is_last ? std::to_string(page.newest) : "null");
  return out + "}\n";
}

// One request, over all of its attempts.
class HistoryRead : public std::enable_shared_from_this<HistoryRead> {
 public:
  HistoryRead(Broker& broker, BrokerTurns& turns, InternalClient kafka, ReadHistoryRequest request)
      : broker_(broker), turns_(turns), kafka_(std::move(kafka)), request_(std::move(request)) {}

  HttpResponse Attempt() {
    const Result<ReadHistoryResponse> page = Read();
    if (page)
      return WithBrowserPolicy(
          {.body = HistoryJson(request_, *page), .content_type = kJsonContentType});
    HttpResponse response = console::JsonResponse(std::unexpected(page.error()));
    const bool may_pass = response.status == 503 || response.status == 429;
    if (may_pass) response.headers["Retry-After"] = "1";
    if (may_pass && page.error().code != Errc::kShuttingDown && Clock::System().Now() < deadline_)
      response.retry = std::bind_front(&HistoryRead::Attempt, shared_from_this());
    return response;
  }

 private:
  Result<ReadHistoryResponse> Read() {
    const MetadataImagePtr image = broker_.metadata().image();
    const std::string name = "topic " + Quotable(request_.topic);
    const auto topic = image->FindTopic(request_.topic);
    if (topic == nullptr || topic->partitions.empty())
      return console::KafkaFailure(ErrorCode::kUnknownTopicOrPartition, name);
    if (!ReadEventConfig(*image, topic->name).has_conditions) {
      return Fail(Errc::kAlreadyExists,  // 409 Conflict
                  name + " checks no conditions: it was created without " +
                      kConditionalAppendConfig + "=true, or it is a cache or mirror");
    }
    if (std::exchange(request_.topic_id, topic->id) != topic->id) request_.end = kNoOffset.value();
    const std::size_t index = records::Murmur2(request_.key.text()) % topic->partitions.size();
    request_.partition = static_cast<std::int32_t>(index);
    GNEISS_ASSIGN_OR_RETURN(auto page, Ask(topic->partitions[index].leader, request_));
    // Only a member of the ISR can have succeeded that leader, and it would know.
    ReadHistoryRequest confirm = request_;
    confirm.confirmed_epoch = page.leader_epoch;
    for (const std::int32_t follower : page.followers)
      GNEISS_RETURN_IF_ERROR(Ask(BrokerId(follower), confirm));
    return page;
  }

  Result<ReadHistoryResponse> CallInTurn(BrokerId broker, const ReadHistoryRequest& request) {
    if (!turns_.Begin(broker)) return Fail(Errc::kTimedOut, "it does not respond");
    const auto end = [broker](BrokerTurns* turns) { turns->End(broker); };
    const std::unique_ptr<BrokerTurns, decltype(end)> turn(&turns_, end);
    return kafka_.To(broker).Call<ReadHistoryResponse>(request);
  }

  Result<ReadHistoryResponse> Ask(BrokerId broker, const ReadHistoryRequest& request) {
    const std::string where = request.topic + "-" + std::to_string(request.partition);
    if (broker < BrokerId(0)) return Fail(Errc::kWouldBlock, where + " has no leader");
    auto response = CallInTurn(broker, request);
    if (!response) {
      const Errc code = response.error().code;
      const bool is_own = code == Errc::kResourceExhausted || code == Errc::kShuttingDown;
      return Fail(is_own ? code : Errc::kWouldBlock,
                  "broker " + std::to_string(broker.value()) + ": " + response.error().detail);
    }
    const ErrorCode error = protocol::ErrorCodeFromWire(response->error_code);
    if (error == ErrorCode::kNone) return response;
    if (error == ErrorCode::kTopicAuthorizationFailed) return console::KafkaFailure(error, where);
    if (error == ErrorCode::kOperationNotAttempted) deadline_ = TimePoint::min();  // it is costly
    // Transactions that begin later are not waited for.
    if (error == ErrorCode::kUnstableOffsetCommit) request_.end = response->end;
    const std::string& message = response->detail;
    return Fail(error == ErrorCode::kCorruptMessage ? Errc::kCorrupt : Errc::kWouldBlock,
                where + ": " + (message.empty() ? std::string(ToString(error)) : message));
  }

  Broker& broker_;
  BrokerTurns& turns_;
  const InternalClient kafka_;
  ReadHistoryRequest request_;
  TimePoint deadline_ = Clock::System().Now() + limits::kHistoryWaitMax;
};

}  // namespace

void HistoryApi::AddRoute(RouteTable& table) const {
  table.Add({.method = "GET",
             .path = "/topics/{topic}/history",
             .origins = kApiClients,
             .permission = HttpPermission::CheckedBy(std::bind_front(&HistoryApi::DenialOf, this)),
             .handler = std::bind_front(&HistoryApi::Serve, this),
             .is_for_applications = true});
}

std::optional<HttpResponse> HistoryApi::DenialOf(const HttpRequest& request) const {
  using enum HttpCaller::Authentication;
  // Not 401: no password is valid until the data is open.
  if (sender_ == nullptr) return JsonErrorResponse(503, "the broker has not started");
  if (request.caller.authentication == kSucceeded) return std::nullopt;
  if (request.caller.authentication != kNotRequired) {
    HttpResponse response = JsonErrorResponse(401, "authentication required");
    response.headers["WWW-Authenticate"] = kBasicChallenge;
    return response;
  }
  if (admits_anonymous_ || (console_ && !console_->DenialOfApi(request, std::nullopt)))
    return std::nullopt;
  return JsonErrorResponse(
      403, std::string("this caller needs authentication: add HTTP:SASL_SSL or HTTP:SASL_PLAINTEXT "
                       "to listener.security.protocol.map, or admit it as User:ANONYMOUS with ") +
               kHistoryAnonymousKey + "=true");
}

HttpResponse HistoryApi::Serve(const HttpRequest& request) const {
  ClientIdentity caller{.client_id = "gneiss-history", .host = request.peer.host};
  if (!request.caller.user.empty()) caller.principal.name = request.caller.user;
  // First, so that the response does not reveal whether a forbidden topic exists.
  const std::string& topic = request.path_parameters.at("topic");
  const Access access(broker_.config().authorizer, caller.principal, caller.host,
                      broker_.metadata().image());
  if (!access.MayTopic(AclOperation::kRead, topic)) {
    return console::JsonResponse(
        console::KafkaFailure(ErrorCode::kTopicAuthorizationFailed, "topic " + Quotable(topic)));
  }
  Result<ReadHistoryRequest> parsed = ParseHistoryRequest(request);
  if (!parsed) return console::JsonResponse(std::unexpected(parsed.error()));
  InternalClient kafka(sender_.load()->Get(), std::move(caller));
  return std::make_shared<HistoryRead>(broker_, turns_, std::move(kafka), std::move(*parsed))
      ->Attempt();
}

}  // namespace gneiss::server
