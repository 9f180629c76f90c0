// SPDX-License-Identifier: Apache-2.0
#include "server/proxy_server/relay_session.h"

#include <algorithm>
#include <string_view>

#include "protocol/frame.h"
#include "server/net/foreign_protocol.h"

namespace gneiss::server::proxy {
namespace {

using Outcome = wire::Scanner::Outcome;
using protocol::kFrameSizeBytes;
using wire::FieldRole;

// Offsets in a frame.
constexpr std::size_t kApiKeyAt = 4, kVersionAt = 6, kCorrelationIdAt = 8, kClientIdAt = 12,
                      kClientIdBytesAt = 14;
constexpr std::size_t kResponseBodyAt = 8;
constexpr std::size_t kAcksWithinBytes = std::size_t{64} << 10;
constexpr std::uint8_t kTopicResource = 2, kBrokerResource = 4;

template <class Int>
Int At(std::span<const std::byte> bytes, std::size_t offset) {
  return LoadBigEndian<Int>(bytes.data() + offset);
}

std::unexpected<Error> InvalidSize(Input frame, const char* what) {
  const std::string_view guess = GuessProtocol(frame.first<kFrameSizeBytes>());
  if (!guess.empty())
    return Fail(Errc::kMalformed, std::string(what) + " looks like " + std::string(guess));
  return Fail(Errc::kMalformed, std::string(what) + " has the invalid size " +
                                    std::to_string(At<std::int32_t>(frame, 0)));
}

// None if `body` ends before it. Versions 0 to 2 are not in the schema, but older brokers serve
// them.
std::optional<std::int16_t> AcksOf(std::span<const std::byte> body, const RelayedApi& produce,
                                   std::int16_t version) {
  const wire::Form form = wire::FormOf(version, produce.plans.first_flexible);
  wire::Reader in(body);
  if (form == wire::Form::kCompact) in.SkipTags();
  if (version >= 3) in.ReadNullableString(form);  // TransactionalId
  const std::int16_t acks = in.ReadInt16();
  return in.ok() ? std::optional(acks) : std::nullopt;
}

Status CheckApi(std::int16_t key, std::int16_t version) {
  const RelayedApi* const api = FindRelayedApi(key);
  if (api == nullptr)
    return Fail(Errc::kMalformed, "API key " + std::to_string(key) + " is not relayed");
  if (api->key == ApiKey::kApiVersions || (version >= 0 && version <= api->version_max()))
    return {};
  return Fail(Errc::kMalformed, std::string(api->plans.name) + " version " +
                                    std::to_string(version) + " is not relayed");
}

// The API's version implies that of the header. Every header begins with key, version and
// correlation id, so an unknown one is read no further.
bool HasKnownHeader(const RelayedApi* api, std::int16_t version) {
  return api != nullptr && version >= 0 && version <= api->plans.max_version;
}

// What follows the client id of a known header.
std::size_t BodyOffset(std::span<const std::byte> frame) {
  return kClientIdBytesAt +
         static_cast<std::size_t>(std::max<int>(At<std::int16_t>(frame, kClientIdAt), 0));
}

void ChangeSize(std::byte* prefix, std::size_t removed, std::size_t added) {
  StoreBigEndian(
      prefix, static_cast<std::uint32_t>(LoadBigEndian<std::uint32_t>(prefix) - removed + added));
}

}  // namespace

Result<Need> RelaySession::OnRequests(Input& in, Output& out, TimePoint now) {
  while (true) {
    if (!requests_.is_open()) {
      GNEISS_ASSIGN_OR_RETURN(const std::optional<Need> need, OpenRequest(in, out, now));
      if (need) return *need;
    }
    if (!ScanRequest(in, out) || !requests_.Finish(in, out)) return Need::kInput;
    if (passing_.api == nullptr) continue;
    if (passing_.has_response) {
      in_flight_.push_back(std::move(passing_));
    } else {
      Complete(passing_, std::nullopt, now);
    }
  }
}

Result<std::optional<Need>> RelaySession::OpenRequest(Input& in, Output& out, TimePoint now) {
  if (in.size() < kFrameSizeBytes) return Need::kInput;
  if (in_flight_.size() >= (parts_.log != nullptr ? kLoggedInFlightMax : kInFlightMax) ||
      (!in_flight_.empty() && in_flight_.back().api->key == ApiKey::kSaslHandshake)) {
    return Need::kResponse;
  }
  const std::size_t bytes = kFrameSizeBytes + At<std::uint32_t>(in, 0);
  if (bytes - kFrameSizeBytes > parts_.request_bytes_max)
    return InvalidSize(in, "its request (see socket.request.max.bytes)");
  if (bytes < kClientIdBytesAt && tokens_ == Tokens::kNone) return InvalidSize(in, "its request");
  if (in.size() < std::min(bytes, kClientIdBytesAt)) return Need::kInput;
  const Input frame = in.first(std::min(bytes, in.size()));
  if (IsBareToken(frame)) {
    if (frame.size() < std::min(bytes, kSmallRequestBytes)) return Need::kInput;
    handshake_.OnClientToken(frame.size() == bytes ? AsText(frame).substr(kFrameSizeBytes) : "");
    tokens_ = Tokens::kMore;
    awaits_token_ = true;
    passing_ = {};
    requests_.Open(bytes, nullptr);
    return std::nullopt;
  }
  const auto key = At<std::int16_t>(frame, kApiKeyAt);
  const auto version = At<std::int16_t>(frame, kVersionAt);
  passing_ = {.api = FindRelayedApi(key),
              .version = version,
              .correlation_id = At<std::int32_t>(frame, kCorrelationIdAt),
              .began = now};
  if (const Status known = CheckApi(key, version); !known) return Refuse(frame, known.error());
  return OpenCall(in, out, bytes);
}

Result<std::optional<Need>> RelaySession::OpenCall(Input& in, Output& out, std::size_t bytes) {
  const Input frame = in.first(std::min(bytes, in.size()));
  const RelayedApi& api = *passing_.api;
  const std::int16_t version = passing_.version;
  const bool is_known = HasKnownHeader(&api, version);
  const std::size_t body = is_known ? BodyOffset(frame) : kClientIdAt;
  if (body > bytes) return Fail(Errc::kMalformed, "its client id is longer than its request");
  const bool is_forbidden = parts_.is_read_only && !api.is_read;
  const bool is_observed = is_known && HandshakeObserver::Observes(api.key);
  const std::size_t awaited =
      std::max(body, is_forbidden || is_observed ? std::min(bytes, kSmallRequestBytes) : 0);
  if (frame.size() < awaited) return Need::kInput;
  if (is_forbidden)
    return Refuse(frame,
                  {Errc::kMalformed, "upstream.read.only forbids " + std::string(api.plans.name)});
  if (passing_.api->key == ApiKey::kProduce) {
    const std::size_t end = std::min(bytes, body + kAcksWithinBytes);
    const auto acks =
        AcksOf(frame.first(std::min(end, frame.size())).subspan(body), *passing_.api, version);
    if (!acks && frame.size() < end) return Need::kInput;
    if (!acks) return Fail(Errc::kMalformed, "its Produce request is malformed");
    passing_.has_response = *acks != 0;
    has_sent_without_acks_ |= *acks == 0;
  }
  // Before version 4, Metadata may create the topics that it names. So it asks for all instead.
  const bool may_create = parts_.is_read_only && passing_.api->key == ApiKey::kMetadata &&
                          version < 4 && bytes > body + sizeof(std::int32_t);
  if (may_create && bytes > kAddressBytesMax) return InvalidSize(in, "its Metadata request");
  if (may_create && frame.size() < bytes) return Need::kInput;
  RequestHead head{api, version, bytes, std::nullopt, passing_.has_response};
  if (is_known) head.client_id = AsText(frame.first(body)).substr(kClientIdBytesAt);
  const Result<bool> is_admitted = parts_.admit(head);
  if (!is_admitted) return Refuse(frame, is_admitted.error());
  if (!*is_admitted) return Need::kOwner;
  if (is_observed) handshake_.OnRequest(api.key, version, frame.first(awaited).subspan(body));
  tokens_ = Tokens::kNone;
  requests_.Open(bytes, BeginCall(head));
  requests_.Pass(in, body, out);
  if (may_create) {
    ChangeSize(frame.data(), bytes - body, sizeof(std::int32_t));
    requests_.Omit(bytes - body);
    out.Add(std::string(sizeof(std::int32_t), version == 0 ? '\0' : '\xff'));
  }
  return std::nullopt;
}

// How many tokens there are depends on the mechanism. After the first, a token is what no broker
// could take for a request, so none gets past CheckApi in disguise.
bool RelaySession::IsBareToken(Input frame) const {
  constexpr std::uint16_t kPlausibleVersionMax = 127;
  if (tokens_ != Tokens::kMore) return tokens_ == Tokens::kFirst;
  return frame.size() < kClientIdBytesAt ||
         At<std::uint16_t>(frame, kVersionAt) > kPlausibleVersionMax;
}

std::unexpected<Error> RelaySession::Refuse(std::span<const std::byte> frame, Error error) {
  LoggedRequest outcome;
  outcome.refusal = error.detail;
  LogUnrelayed(frame, std::move(outcome));
  return std::unexpected(std::move(error));
}

void RelaySession::LogUnrelayed(std::span<const std::byte> frame, LoggedRequest outcome) {
  if (parts_.log == nullptr) return;
  outcome.request_bytes = kFrameSizeBytes + At<std::uint32_t>(frame, 0);
  frame = frame.first(std::min(frame.size(), outcome.request_bytes));
  passing_.logged = std::make_unique<LoggedRequest>(std::move(outcome));
  if (HasKnownHeader(passing_.api, passing_.version)) {
    const std::size_t body = BodyOffset(frame);
    passing_.logged->client_id =
        AsText(frame.first(body)).substr(kClientIdBytesAt, LoggedRequest::kNameBytesMax);
    if (const wire::VersionPlans* const plans = passing_.api->plans.Of(passing_.version)) {
      wire::Scanner scanner(plans->request);
      for (frame = frame.subspan(body); scanner.Next(frame) == Outcome::kField;)
        Note(scanner.field(), passing_);
    }
  }
  Log(passing_);
}

// Returns the plan of the request, if it has to be scanned.
const wire::ScanStep* RelaySession::BeginCall(const RequestHead& head) {
  const RelayedApi& api = *passing_.api;
  ApiMetrics& metrics = parts_.metrics.of(api.counted);
  metrics.requests.Add();
  metrics.request_bytes.Add(head.bytes);
  if (parts_.log != nullptr) {
    passing_.logged = std::make_unique<LoggedRequest>();
    if (head.client_id)
      passing_.logged->client_id = head.client_id->substr(0, LoggedRequest::kNameBytesMax);
    passing_.logged->request_bytes = head.bytes;
    passing_.logged->fault = std::exchange(next_fault_, {});
  }
  passing_.rewrite = api.rewrite;
  const wire::VersionPlans* const plans = api.plans.Of(passing_.version);
  if (plans == nullptr) return nullptr;
  if (api.rewrite == Rewrite::kConfigs) {
    passing_.rewrite = Rewrite::kNothing;  // until it names a broker: those of topics can be huge
    return plans->request;
  }
  return parts_.log != nullptr || (parts_.is_read_only && api.key == ApiKey::kMetadata)
             ? plans->request
             : nullptr;
}

bool RelaySession::ScanRequest(Input& in, Output& out) {
  while (true) {
    const Outcome outcome = requests_.Scan(in, out);
    if (outcome == Outcome::kMalformed)
      passing_.rewrite = passing_.api->rewrite;  // upstream judges it
    if (outcome != Outcome::kField) return outcome != Outcome::kNeedsInput;
    const wire::Scanner::Field& field = requests_.field();
    Note(field, passing_);
    if (passing_.resource_type == kBrokerResource) passing_.rewrite = passing_.api->rewrite;
    if (field.role == FieldRole::kAllowAutoCreation && parts_.is_read_only)
      *(in.data() - 1) = std::byte{0};
  }
}

Result<Need> RelaySession::OnResponses(Input& in, Output& out, TimePoint now) {
  while (true) {
    std::byte* const unsent_size = responses_.is_open() ? nullptr : in.data();
    Result<bool> goes_on = responses_.is_open() ? Result<bool>(true) : OpenResponse(in, out);
    if (goes_on.value_or(false) && !is_unpaired_response_)
      goes_on = ScanResponse(in, out, unsent_size);
    if (!goes_on)
      return Fail(Errc::kCorrupt,
                  "invalid response from upstream " + upstream_ + ": " + goes_on.error().detail);
    if (!*goes_on || !responses_.Finish(in, out)) return Need::kInput;
    if (is_unpaired_response_) continue;
    Complete(in_flight_.front(), responses_.size(), now);
    in_flight_.pop_front();
  }
}

Result<bool> RelaySession::OpenResponse(Input& in, Output& out) {
  if (in.size() < kFrameSizeBytes) return false;
  const std::size_t bytes = kFrameSizeBytes + At<std::uint32_t>(in, 0);
  if (bytes > INT32_MAX - kWholeResponseBytesMax) return InvalidSize(in, "it");
  if (in.size() < std::min(bytes, kResponseBodyAt)) return false;
  const bool matches = bytes >= kResponseBodyAt && !in_flight_.empty() &&
                       At<std::int32_t>(in, kFrameSizeBytes) == in_flight_.front().correlation_id;
  is_unpaired_response_ = !matches;
  if (matches) {
    awaits_token_ = false;
    return OpenResponseTo(in_flight_.front(), bytes, in, out);
  }
  if (!awaits_token_ && !has_sent_without_acks_)
    return Fail(Errc::kMalformed, "it matches no request; check upstream.security.protocol");
  if (awaits_token_ && bytes <= kSmallResponseBytes) {
    if (in.size() < bytes) return false;
    handshake_.OnServerToken(AsText(in.first(bytes)).substr(kFrameSizeBytes));
  }
  responses_.Open(bytes, nullptr);
  if (!awaits_token_) responses_.Omit(bytes);  // Event Hubs responds to acks=0
  return true;
}

Result<bool> RelaySession::OpenResponseTo(Call& call, std::size_t bytes, Input& in, Output& out) {
  const bool has_new_head =
      call.rewrite != Rewrite::kNothing && call.rewrite != Rewrite::kEndpoints;
  std::size_t needed = has_new_head || bytes <= kSmallResponseBytes ? bytes : kResponseBodyAt;
  if (call.api->key == ApiKey::kMetadata) needed = std::min(bytes, kAddressBytesMax);
  if (needed > kWholeResponseBytesMax) return InvalidSize(in, "it");
  if (in.size() < needed) return false;
  const Input body = in.first(needed).subspan(kResponseBodyAt);
  if (call.api->key == ApiKey::kSaslHandshake && body.size() >= 2 &&
      At<std::int16_t>(body, 0) == 0) {
    // Re-authentication needs version 1.
    if (!std::exchange(has_begun_sasl_, true) && call.version == 0) tokens_ = Tokens::kFirst;
  }
  if (HandshakeObserver::Observes(call.api->key))
    handshake_.OnResponse(call.api->key, call.version, body);
  NewHead head;
  if (has_new_head) {
    GNEISS_ASSIGN_OR_RETURN(head, RewriteHead(*call.api, call.version, body, parts_.advertise));
    ChangeSize(in.data(), head.replaced, head.bytes.size());
  }
  const wire::VersionPlans* const plans = call.api->plans.Of(call.version);
  responses_.Open(bytes, plans == nullptr ? nullptr : plans->response);
  responses_.Pass(in, kResponseBodyAt, out);
  responses_.Omit(head.replaced);
  if (has_new_head) out.Add(std::move(head.bytes));
  return true;
}

Result<bool> RelaySession::ScanResponse(Input& in, Output& out, std::byte* unsent_size) {
  Call& call = in_flight_.front();
  while (tail_ == FieldRole::kNone) {
    const Outcome outcome = responses_.Scan(in, out);
    if (outcome == Outcome::kMalformed && call.rewrite == Rewrite::kEndpoints)
      return Fail(Errc::kMalformed, "it ends inside a field");
    if (outcome != Outcome::kField) return outcome != Outcome::kNeedsInput;
    const wire::Scanner::Field& field = responses_.field();
    if (field.role == FieldRole::kEndpoints || field.role == FieldRole::kTaggedEndpoints)
      tail_ = field.role;
    Note(field, call);
  }
  const std::size_t bytes = responses_.left();
  if (bytes > kAddressBytesMax) return Fail(Errc::kMalformed, "its endpoints are too long");
  if (in.size() < bytes) return false;
  const FieldRole at = std::exchange(tail_, FieldRole::kNone);
  if (bytes <= 4) return true;  // too short for an address
  GNEISS_ASSIGN_OR_RETURN(
      std::string tail, RewriteTail(at, in.first(bytes),
                                    unsent_size != nullptr ? TailSize::kAny : TailSize::kUnchanged,
                                    parts_.advertise));
  if (unsent_size != nullptr) ChangeSize(unsent_size, bytes, tail.size());
  responses_.Omit(bytes);
  out.Add(std::move(tail));
  return true;
}

void RelaySession::Note(const wire::Scanner::Field& field, Call& call) {
  if (field.role == FieldRole::kResourceType) call.resource_type = At<std::uint8_t>(field.value, 0);
  const bool is_response = &call != &passing_;
  if (field.role == FieldRole::kErrorCode && is_response) {
    const auto code = At<std::int16_t>(field.value, 0);
    if (code == 0) return;
    parts_.metrics.of(call.api->counted).CountError(code);
    if (call.logged) call.logged->AddError(code);
  }
  if (!call.logged) return;
  if (field.role == FieldRole::kTopicName ||
      (field.role == FieldRole::kResourceName && call.resource_type == kTopicResource)) {
    call.logged->AddTopic(AsText(field.value));
    if (is_response) last_topic_ = AsText(field.value).substr(0, LoggedRequest::kNameBytesMax);
  } else if (field.role == FieldRole::kGroupId && !is_response) {
    call.logged->AddGroup(AsText(field.value));
  } else if (field.role == FieldRole::kTopicId) {
    const Uuid id = wire::Reader(field.value).ReadUuid();
    const ApiKey key = call.api->key;
    const bool follows_name = is_response && !last_topic_.empty() &&
                              (key == ApiKey::kMetadata || key == ApiKey::kCreateTopics);
    if (id.IsZero()) return;
    if (follows_name) parts_.log->NoteTopic(id, last_topic_);
    call.logged->AddTopic(parts_.log->NameOf(id));
  }
}

void RelaySession::Complete(Call& call, std::optional<std::size_t> response_bytes, TimePoint now) {
  ApiMetrics& metrics = parts_.metrics.of(call.api->counted);
  metrics.answered.Add();
  if (response_bytes) {
    metrics.response_bytes.Add(*response_bytes);
    metrics.handling.Observe(now - call.began);
    metrics.total.Observe(now - call.began);
  }
  if (!call.logged) return;
  call.logged->response_bytes = response_bytes;
  call.logged->latency = now - call.began;
  Log(call);
}

void RelaySession::Log(Call& call) {
  LoggedRequest& logged = *call.logged;
  logged.api = call.api != nullptr ? call.api->plans.name : "Unknown";
  logged.is_scanned = call.api != nullptr && call.api->plans.Of(call.version) != nullptr;
  logged.user = handshake_.has_chosen_mechanism() ? handshake_.user() : user_;
  logged.version = call.version;
  logged.correlation_id = call.correlation_id;
  parts_.log->Add(parts_.client, upstream_, logged);
}

void RelaySession::End(TimePoint now) {
  for (Call& call : in_flight_) Complete(call, std::nullopt, now);
  if (requests_.is_open() && passing_.api != nullptr) Complete(passing_, std::nullopt, now);
}

}  // namespace gneiss::server::proxy
