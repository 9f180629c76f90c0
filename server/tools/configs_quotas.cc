// SPDX-License-Identifier: Apache-2.0
// kafka-configs for users, clients and addresses, which have quotas and credentials.

#include <algorithm>
#include <charconv>
#include <iostream>
#include <set>

#include "protocol/messages/alter_client_quotas.h"
#include "protocol/messages/alter_user_scram_credentials.h"
#include "protocol/messages/describe_client_quotas.h"
#include "protocol/messages/describe_user_scram_credentials.h"
#include "server/security/sasl_login.h"
#include "server/security/scram.h"
#include "server/tools/configs.h"
#include "server/tools/text.h"

namespace gneiss::tools {
namespace {

using protocol::AlterClientQuotasRequest;
using protocol::AlterClientQuotasResponse;
using protocol::AlterUserScramCredentialsRequest;
using protocol::AlterUserScramCredentialsResponse;
using protocol::DescribeClientQuotasRequest;
using protocol::DescribeClientQuotasResponse;
using protocol::DescribeUserScramCredentialsRequest;
using protocol::DescribeUserScramCredentialsResponse;
using Entry = DescribeClientQuotasResponse::EntryData;

constexpr std::string_view kClientQuotas[] = {"producer_byte_rate", "consumer_byte_rate",
                                              "request_percentage", "controller_mutation_rate"};
constexpr std::string_view kAddressQuotas[] = {"connection_creation_rate"};
constexpr std::string_view kCredentials[] = {"SCRAM-SHA-256", "SCRAM-SHA-512"};

// The type in the protocol, and what people read.
struct EntityName {
  std::string_view type;
  std::string_view wire;
  std::string_view shown;
};
constexpr EntityName kEntityNames[] = {
    {"users", "user", "user-principal"},
    {"clients", "client-id", "client-id"},
    {"ips", "ip", "ip"},
};

std::string WireName(const std::string& type) {
  return std::string(std::ranges::find(kEntityNames, type, &EntityName::type)->wire);
}

std::vector<Entry> FindQuotas(Cluster& cluster, const Entities& entities) {
  enum Match : std::int8_t { kExact = 0, kDefault = 1, kAny = 2 };
  DescribeClientQuotasRequest request;
  request.strict = true;
  for (std::size_t i = 0; i < entities.types.size(); ++i) {
    const std::string wire = WireName(entities.types[i]);
    if (i >= entities.names.size()) {
      request.components.push_back({wire, kAny, std::nullopt});
    } else if (entities.names[i].empty()) {
      request.components.push_back({wire, kDefault, std::nullopt});
    } else {
      request.components.push_back({wire, kExact, entities.names[i]});
    }
  }
  auto response = cluster.Call<DescribeClientQuotasResponse>(request);
  Check(response.error_code, response.error_message);
  return std::move(response.entries).value_or(std::vector<Entry>());
}

std::string DescribeEntity(const Entry& entry) {
  std::vector<std::string> parts;
  for (const EntityName& name : kEntityNames) {
    for (const auto& part : entry.entity) {
      if (part.entity_type != name.wire) continue;
      const bool named = part.entity_name && !part.entity_name->empty();
      parts.push_back(named ? std::string(name.shown) + " '" + *part.entity_name + "'"
                            : "the default " + std::string(name.shown));
    }
  }
  return Join(parts, ", ");
}

void DescribeCredentials(Cluster& cluster, const std::vector<std::string>& users) {
  DescribeUserScramCredentialsRequest request;
  for (const std::string& user : users) request.users->push_back({user});
  const auto response = cluster.Call<DescribeUserScramCredentialsResponse>(request);
  Check(response.error_code, response.error_message);
  for (const auto& result : response.results) {
    if (result.error_code == ToWire(protocol::ErrorCode::kResourceNotFound)) continue;
    if (result.error_code != 0) {
      const Failure failure = Failure::Of(result.error_code, result.error_message);
      std::cout << "Error retrieving SCRAM credential configs for user-principal '" << result.user
                << "': " << failure.ShortClass() << ": " << failure.message() << "\n";
      continue;
    }
    std::cout << "SCRAM credential configs for user-principal '" << result.user << "' are "
              << Join(
                     result.credential_infos, ", ",
                     [](const auto& info) {
                       return std::string(info.mechanism == 1 ? "SCRAM-SHA-256" : "SCRAM-SHA-512") +
                              "=iterations=" + std::to_string(info.iterations);
                     })
              << "\n";
  }
}

template <std::size_t kCount>
bool IsOneOf(const std::string_view (&names)[kCount], std::string_view name) {
  return std::ranges::count(names, name) > 0;
}

// Names that do not belong here are refused before a broker is asked.
void CheckNames(const Entities& entities, const ConfigChanges& changes) {
  std::vector<std::string> names = changes.deleted;
  for (const auto& [name, value] : changes.added) names.push_back(name);
  const bool addresses = entities.Has("ips");
  std::vector<std::string> unknown;
  for (const std::string& name : names) {
    const bool known = addresses ? IsOneOf(kAddressQuotas, name)
                                 : IsOneOf(kClientQuotas, name) ||
                                       (!entities.Has("clients") && IsOneOf(kCredentials, name));
    if (!known) unknown.push_back(name);
  }
  if (unknown.empty()) return;
  const std::string verb = changes.added.empty() ? "deleted" : "added";
  if (addresses) {
    throw IllegalArgument(
        "Only connection quota configs can be added for 'ips' using --bootstrap-server. Unexpected "
        "config names: " +
        Join(unknown, ", "));
  }
  throw IllegalArgument(
      (entities.Has("clients")
           ? "Only quota configs can be " + verb + " for 'clients'"
           : "Only quota and SCRAM credential configs can be " + verb + " for 'users'") +
      " using --bootstrap-server. Unexpected config names: " + Join(unknown, ","));
}

double ReadQuota(const std::string& name, const std::string& text) {
  double value = 0;
  // Java also takes blanks, a plus sign and the suffix of a floating-point literal.
  std::string_view number = Trim(text);
  if (number.starts_with('+') && !number.starts_with("+-")) number.remove_prefix(1);
  if (!number.empty() && std::string_view("dDfF").contains(number.back())) number.remove_suffix(1);
  const auto [end, error] = std::from_chars(number.data(), number.data() + number.size(), value);
  if (error != std::errc() || end != number.data() + number.size()) {
    throw IllegalArgument("Cannot parse quota configuration value for " + name + ": " + text);
  }
  return value;
}

std::int8_t MechanismNumber(std::string_view name) { return name == kCredentials[0] ? 1 : 2; }

// "iterations=8192,password=secret", or the password alone. Only its salted form is sent.
AlterUserScramCredentialsRequest::ScramCredentialUpsertion NewCredential(
    const std::string& user, const std::string& mechanism, std::string_view text) {
  constexpr std::int32_t kIterations = 4096;
  constexpr std::string_view kIterationsIs = "iterations=";
  constexpr std::string_view kPasswordIs = "password=";
  std::int32_t iterations = kIterations;
  std::string_view rest = text;
  if (const std::size_t comma = rest.find(','); rest.starts_with(kIterationsIs)) {
    const std::string_view number = rest.substr(kIterationsIs.size(), comma - kIterationsIs.size());
    if (number != "-1") iterations = ParseInt(number).value_or(0);
    rest.remove_prefix(comma == std::string_view::npos ? rest.size() : comma + 1);
  }
  if (!rest.starts_with(kPasswordIs)) {
    throw IllegalArgument("Invalid credential property " + mechanism + "=" + std::string(text));
  }
  if (iterations < kIterations) {
    throw IllegalArgument("Iterations " + std::to_string(iterations) +
                          " is less than the minimum 4096 required for " + mechanism);
  }
  const std::string salt = server::ScramSalt();
  const std::string password(rest.substr(kPasswordIs.size()));
  return {user, MechanismNumber(mechanism), iterations, SharedBytes::CopyOf(salt),
          SharedBytes::CopyOf(
              server::StretchedKey(*server::ScramHashOf(mechanism), password, salt, iterations))};
}

void AlterCredentials(Cluster& cluster, const Entities& entities, const ConfigChanges& changes) {
  if (entities.HasDefault()) {
    throw IllegalArgument(
        "The use of --entity-default or --user-defaults is not allowed with User SCRAM Credentials "
        "using --bootstrap-server.");
  }
  const std::string& user = entities.names.front();
  AlterUserScramCredentialsRequest request;
  for (const std::string& name : changes.deleted) {
    request.deletions.push_back({user, MechanismNumber(name)});
  }
  for (const auto& [name, text] : changes.added) {
    request.upsertions.push_back(NewCredential(user, name, text));
  }
  for (const auto& result : cluster.Call<AlterUserScramCredentialsResponse>(request).results) {
    Check(result.error_code, result.error_message);
  }
}

// Whether the changes are of credentials; both at once is a mistake.
bool AreCredentials(const ConfigChanges& changes) {
  const auto is_credential = [](const std::string& name) { return IsOneOf(kCredentials, name); };
  std::vector<std::string> names = changes.deleted;
  for (const auto& [name, value] : changes.added) names.push_back(name);
  if (std::ranges::none_of(names, is_credential)) return false;
  if (std::ranges::all_of(names, is_credential)) return true;
  throw IllegalArgument(
      "Cannot alter both quota and SCRAM credential configs simultaneously for 'users' using "
      "--bootstrap-server.");
}

// Only what is set can be deleted.
void CheckDeleted(Cluster& cluster, const Entities& entities, const ConfigChanges& changes) {
  std::set<std::string> set;
  for (const Entry& entry : FindQuotas(cluster, entities)) {
    for (const auto& value : entry.values) set.insert(value.key);
  }
  std::vector<std::string> unset;
  for (const std::string& name : changes.deleted) {
    if (!set.contains(name)) unset.push_back(name);
  }
  if (unset.empty()) return;
  throw KafkaError("InvalidConfigurationException", "Invalid config(s): " + Join(unset, ","));
}

}  // namespace

void DescribeQuotas(Cluster& cluster, const Entities& entities) {
  if (entities.names.size() > entities.types.size()) {
    throw IllegalArgument("More entity names specified than entity types");
  }
  for (const Entry& entry : FindQuotas(cluster, entities)) {
    std::cout << "Quota configs for " << DescribeEntity(entry) << " are "
              << Join(entry.values, ", ",
                      [](const auto& value) { return value.key + "=" + JavaDouble(value.value); })
              << "\n";
  }
  if (entities.types.front() == "users" && !entities.Has("clients") && !entities.HasDefault()) {
    DescribeCredentials(cluster, entities.names);
  }
}

void AlterQuotas(Cluster& cluster, const Entities& entities, const ConfigChanges& changes) {
  CheckNames(entities, changes);
  if (AreCredentials(changes)) return AlterCredentials(cluster, entities, changes);
  CheckDeleted(cluster, entities, changes);
  AlterClientQuotasRequest request;
  AlterClientQuotasRequest::EntryData& entry = request.entries.emplace_back();
  for (std::size_t i = 0; i < entities.types.size(); ++i) {
    const std::string& name = entities.names[i];
    entry.entity.push_back(
        {WireName(entities.types[i]), name.empty() ? std::nullopt : std::optional(name)});
  }
  for (const auto& [name, value] : changes.added) {
    entry.ops.push_back({name, ReadQuota(name, value), false});
  }
  for (const std::string& name : changes.deleted) entry.ops.push_back({name, 0, true});
  for (const auto& result : cluster.Call<AlterClientQuotasResponse>(request).entries) {
    Check(result.error_code, result.error_message);
  }
}

}  // namespace gneiss::tools
