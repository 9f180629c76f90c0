// SPDX-License-Identifier: Apache-2.0
#include "server/cluster/controller/delegation_tokens_plan.h"

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <limits>
#include <string>
#include <string_view>
#include <utility>

#include "server/metadata/metadata_version.h"
#include "server/security/hashes.h"
#include "server/security/token_logins.h"

namespace gneiss::server {
namespace {

constexpr std::string_view kUserType = "User";

// Beyond all time would be before it.
TimestampMs Later(TimestampMs now, std::int64_t by) {
  constexpr TimestampMs kNever = std::numeric_limits<TimestampMs>::max();
  return by > kNever - now ? kNever : now + by;
}

const DelegationToken* FindBySecret(const MetadataImage& image, const DelegationTokenConfig& config,
                                    std::string_view secret, TimestampMs now) {
  for (const auto& [id, token] : image.delegation_tokens()) {
    if (token.IsForgotten(now, config.expiry_check_interval)) continue;
    if (EqualsSecretly(SecretOfToken(config.secret_key, id), secret)) return &token;
  }
  return nullptr;
}

MetadataRecord RemovalOf(const std::string& token_id) {
  protocol::RemoveDelegationTokenRecord record;
  record.token_id = token_id;
  return record;
}

// What both changes of a token check first. Null: the response says why.
template <class Response>
const DelegationToken* FindToken(const MetadataImage& image, const DelegationTokenConfig& config,
                                 std::string_view secret, TimestampMs now, Response& response) {
  const auto refuse = [&response](ErrorCode error) {
    response.error_code = ToWire(error);
    return nullptr;
  };
  if (config.secret_key.empty()) return refuse(ErrorCode::kDelegationTokenAuthDisabled);
  const DelegationToken* const token = FindBySecret(image, config, secret, now);
  return token != nullptr ? token : refuse(ErrorCode::kDelegationTokenNotFound);
}

template <class Response>
void SetExpiry(const DelegationToken& token, TimestampMs expires, Plan<Response>& plan) {
  DelegationToken changed = token;
  changed.expires = std::min(token.expires_at_last, expires);
  plan.response.expiry_timestamp_ms = changed.expires;
  plan.records.emplace_back(DelegationTokenRecordOf(changed));
}

}  // namespace

Plan<protocol::CreateDelegationTokenResponse> PlanCreateDelegationToken(
    const MetadataImage& image, const DelegationTokenConfig& config, const Principal& requester,
    const protocol::CreateDelegationTokenRequest& request, TimestampMs now,
    std::int16_t metadata_version) {
  const bool is_for_other = request.owner_principal_name && !request.owner_principal_name->empty();
  const Principal owner = is_for_other
                              ? Principal{.type = request.owner_principal_type.value_or(""),
                                          .name = *request.owner_principal_name}
                              : requester;
  Plan<protocol::CreateDelegationTokenResponse> plan;
  protocol::CreateDelegationTokenResponse& response = plan.response;
  response.principal_type = owner.type;
  response.principal_name = owner.name;
  response.token_requester_principal_type = requester.type;
  response.token_requester_principal_name = requester.name;
  DelegationToken token{.id = Uuid::Random().ToString(),
                        .owner = owner.ToString(),
                        .requester = requester.ToString(),
                        .renewers = {},
                        .issued = now};
  if (config.secret_key.empty()) {
    response.error_code = ToWire(ErrorCode::kDelegationTokenAuthDisabled);
    return plan;
  }
  if (metadata_version < kDelegationTokensSince) {
    response.error_code = ToWire(ErrorCode::kUnsupportedVersion);
    return plan;
  }
  for (const auto& renewer : request.renewers) {
    if (renewer.principal_type != kUserType) {
      response.error_code = ToWire(ErrorCode::kInvalidPrincipalType);
      response.issue_timestamp_ms = response.expiry_timestamp_ms = response.max_timestamp_ms = -1;
      return plan;
    }
    token.renewers.push_back(
        Principal{.type = renewer.principal_type, .name = renewer.principal_name}.ToString());
  }
  const std::int64_t longest = config.lifetime_max.count();
  token.expires_at_last = Later(
      now, request.max_lifetime_ms > 0 ? std::min(request.max_lifetime_ms, longest) : longest);
  token.expires = std::min(token.expires_at_last, Later(now, config.renewal.count()));
  response.issue_timestamp_ms = token.issued;
  response.expiry_timestamp_ms = token.expires;
  response.max_timestamp_ms = token.expires_at_last;
  response.token_id = token.id;
  response.hmac = SharedBytes::CopyOf(SecretOfToken(config.secret_key, token.id));
  for (const auto& [id, old] : image.delegation_tokens()) {
    if (old.IsForgotten(now, config.expiry_check_interval) &&
        plan.records.size() + 1 < kRecordsPerRequestMax) {
      plan.records.push_back(RemovalOf(id));
    }
  }
  plan.records.emplace_back(DelegationTokenRecordOf(token));
  return plan;
}

Plan<protocol::RenewDelegationTokenResponse> PlanRenewDelegationToken(
    const MetadataImage& image, const DelegationTokenConfig& config, const Principal& requester,
    const protocol::RenewDelegationTokenRequest& request, TimestampMs now) {
  Plan<protocol::RenewDelegationTokenResponse> plan;
  const DelegationToken* const token =
      FindToken(image, config, request.hmac.text(), now, plan.response);
  if (token == nullptr) return plan;
  if (token->HasExpired(now)) {
    plan.response.error_code = ToWire(ErrorCode::kDelegationTokenExpired);
    return plan;
  }
  if (!token->MayBeChangedBy(requester.ToString())) {
    plan.response.error_code = ToWire(ErrorCode::kDelegationTokenOwnerMismatch);
    return plan;
  }
  const std::int64_t longest = config.renewal.count();
  SetExpiry(*token,
            Later(now, request.renew_period_ms > 0 ? std::min(request.renew_period_ms, longest)
                                                   : longest),
            plan);
  return plan;
}

Plan<protocol::ExpireDelegationTokenResponse> PlanExpireDelegationToken(
    const MetadataImage& image, const DelegationTokenConfig& config, const Principal& requester,
    const protocol::ExpireDelegationTokenRequest& request, TimestampMs now) {
  Plan<protocol::ExpireDelegationTokenResponse> plan;
  const DelegationToken* const token =
      FindToken(image, config, request.hmac.text(), now, plan.response);
  if (token == nullptr) return plan;
  if (!token->MayBeChangedBy(requester.ToString())) {
    plan.response.error_code = ToWire(ErrorCode::kDelegationTokenOwnerMismatch);
  } else if (request.expiry_time_period_ms < 0) {  // also one that has expired already
    plan.response.expiry_timestamp_ms = now;
    plan.records.push_back(RemovalOf(token->id));
  } else if (token->HasExpired(now)) {
    plan.response.error_code = ToWire(ErrorCode::kDelegationTokenExpired);
  } else {
    SetExpiry(*token, Later(now, request.expiry_time_period_ms), plan);
  }
  return plan;
}

std::vector<MetadataRecord> PlanTokenExpiry(const MetadataImage& image, TimestampMs now) {
  std::vector<MetadataRecord> records;
  for (const auto& [id, token] : image.delegation_tokens()) {
    if (records.size() == kRecordsPerRequestMax) break;
    if (token.HasExpired(now)) records.push_back(RemovalOf(id));
  }
  return records;
}

}  // namespace gneiss::server
