// SPDX-License-Identifier: Apache-2.0
#include "server/cluster/controller/scram_credentials_plan.h"

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <variant>
#include <vector>

#include "server/metadata/metadata_version.h"
#include "server/security/scram.h"
#include "server/security/token_logins.h"

namespace gneiss::server {
namespace {

using Deletion = protocol::AlterUserScramCredentialsRequest::ScramCredentialDeletion;
using Upsertion = protocol::AlterUserScramCredentialsRequest::ScramCredentialUpsertion;

// What becomes of one user: a record, or the reason why there is none.
struct Outcome {
  std::optional<Refusal> refusal;
  std::optional<MetadataRecord> record;
};

bool IsScram(std::int8_t mechanism) {
  return mechanism == static_cast<std::int8_t>(ScramMechanism::kSha256) ||
         mechanism == static_cast<std::int8_t>(ScramMechanism::kSha512);
}

Outcome Unacceptable(std::string message) {
  return {.refusal = Refusal{ErrorCode::kUnacceptableCredential, std::move(message)}, .record = {}};
}

std::optional<Outcome> CheckUser(const std::string& name, std::int8_t mechanism) {
  if (name.empty()) return Unacceptable("Username must not be empty");
  if (IsScram(mechanism)) return std::nullopt;
  return Outcome{
      .refusal = Refusal{ErrorCode::kUnsupportedSaslMechanism, "Unknown SCRAM mechanism"},
      .record = {}};
}

Outcome Delete(const MetadataImage& image, const Deletion& deletion) {
  if (auto wrong = CheckUser(deletion.name, deletion.mechanism)) return *wrong;
  if (!image.FindScramCredential(deletion.name, static_cast<ScramMechanism>(deletion.mechanism))) {
    return {.refusal = Refusal{ErrorCode::kResourceNotFound,
                               "Attempt to delete a user credential that does not exist"},
            .record = {}};
  }
  protocol::RemoveUserScramCredentialRecord record;
  record.name = deletion.name;
  record.mechanism = deletion.mechanism;
  return {.refusal = {}, .record = std::move(record)};
}

Outcome Upsert(const Upsertion& upsertion) {
  if (auto wrong = CheckUser(upsertion.name, upsertion.mechanism)) return *wrong;
  if (upsertion.iterations < kScramIterationsMin) return Unacceptable("Too few iterations");
  if (upsertion.iterations > kScramIterationsMax) return Unacceptable("Too many iterations");
  return {.refusal = {},
          .record = ScramRecord(
              upsertion.name, static_cast<ScramMechanism>(upsertion.mechanism),
              CredentialOfSalted(static_cast<ScramMechanism>(upsertion.mechanism),
                                 std::string(upsertion.salt.text()),
                                 upsertion.salted_password.text(), upsertion.iterations))};
}

// A deleted user could otherwise authenticate with a token that it has created before.
void RemoveTokensOfDeletedUsers(const MetadataImage& image, std::vector<MetadataRecord>& records) {
  std::set<std::string> owners;
  for (const MetadataRecord& record : records) {
    const auto* const removal = std::get_if<protocol::RemoveUserScramCredentialRecord>(&record);
    if (removal == nullptr) continue;
    const bool is_256 = removal->mechanism == std::to_underlying(ScramMechanism::kSha256);
    if (!image.FindScramCredential(removal->name,
                                   is_256 ? ScramMechanism::kSha512 : ScramMechanism::kSha256))
      owners.insert(removal->name);
  }
  for (const auto& [id, token] : image.delegation_tokens()) {
    if (!owners.contains(UserOfTokenOwner(token.owner))) continue;
    protocol::RemoveDelegationTokenRecord removal;
    removal.token_id = id;
    records.emplace_back(std::move(removal));
  }
}

}  // namespace

Plan<protocol::AlterUserScramCredentialsResponse> PlanAlterScramCredentials(
    const MetadataImage& image, const protocol::AlterUserScramCredentialsRequest& request,
    std::int16_t metadata_version) {
  std::map<std::string, Outcome> outcomes;
  const auto note = [&outcomes](const std::string& user, Outcome outcome) {
    const auto [noted, is_first] = outcomes.try_emplace(user, std::move(outcome));
    if (is_first || noted->second.refusal) return;
    noted->second = {
        .refusal = Refusal{ErrorCode::kDuplicateResource,
                           "A user credential cannot be altered twice in the same request"},
        .record = {}};
  };
  for (const Deletion& deletion : request.deletions) note(deletion.name, Delete(image, deletion));
  for (const Upsertion& upsertion : request.upsertions) note(upsertion.name, Upsert(upsertion));

  Plan<protocol::AlterUserScramCredentialsResponse> plan;
  for (auto& [user, outcome] : outcomes) {
    auto& result = plan.response.results.emplace_back();
    result.user = user;
    result.error_message = std::nullopt;
    if (metadata_version < kScramSince) {
      Refuse(result, NeedsMetadataVersion("SCRAM", kScramSince));
      continue;
    }
    if (outcome.refusal) Refuse(result, std::move(*outcome.refusal));
    if (outcome.record) plan.records.push_back(std::move(*outcome.record));
  }
  if (RefuseTooMany(plan.records, "credentials", plan.response.results)) plan.records.clear();
  RemoveTokensOfDeletedUsers(image, plan.records);
  return plan;
}

protocol::DescribeUserScramCredentialsResponse DescribeScramCredentials(
    const MetadataImage& image, const protocol::DescribeUserScramCredentialsRequest& request) {
  protocol::DescribeUserScramCredentialsResponse response;
  std::map<std::string, int> asked;  // and how often
  if (!request.users || request.users->empty()) {
    for (const auto& [key, credential] : image.scram_credentials()) asked[key.first] = 1;
  } else {
    for (const auto& user : *request.users) ++asked[user.name];
  }
  for (const auto& [user, count] : asked) {
    auto& result = response.results.emplace_back();
    result.user = user;
    result.error_message = std::nullopt;
    if (count > 1) {
      Refuse(result, {ErrorCode::kDuplicateResource,
                      "Cannot describe SCRAM credentials for the same user twice in a single "
                      "request: " +
                          user});
      continue;
    }
    for (const auto mechanism : {ScramMechanism::kSha256, ScramMechanism::kSha512}) {
      const auto known = image.FindScramCredential(user, mechanism);
      if (!known) continue;
      result.credential_infos.push_back({static_cast<std::int8_t>(mechanism), known->iterations});
    }
    if (!result.credential_infos.empty()) continue;
    Refuse(result, {ErrorCode::kResourceNotFound,
                    "Attempt to describe a user credential that does not exist: " + user});
  }
  return response;
}

}  // namespace gneiss::server
