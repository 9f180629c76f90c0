// SPDX-License-Identifier: Apache-2.0
#include "server/cluster/controller/client_quotas_plan.h"

#include <algorithm>
#include <cmath>
#include <cstdint>
#include <iterator>
#include <limits>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "server/base/address_text.h"
#include "server/quota/quota_names.h"

namespace gneiss::server {
namespace {

using Alteration = protocol::AlterClientQuotasRequest::EntryData;

// What a quota's value may be, besides greater than zero.
enum class QuotaNumber { kAny, kWhole, kWhole32 };

struct QuotaKey {
  std::string_view name;
  QuotaNumber number;
  bool of_addresses;
};
constexpr QuotaKey kQuotaKeys[] = {
    {kProducerByteRate, QuotaNumber::kWhole, false},
    {kConsumerByteRate, QuotaNumber::kWhole, false},
    {kRequestPercentage, QuotaNumber::kAny, false},
    {kControllerMutationRate, QuotaNumber::kAny, false},
    {kConnectionCreationRate, QuotaNumber::kWhole32, true},
};

Refusal Invalid(std::string message) { return {ErrorCode::kInvalidRequest, std::move(message)}; }

bool IsEntityType(std::string_view type) {
  return type == kUserEntity || type == kClientIdEntity || type == kIpEntity;
}

std::optional<Refusal> CheckEntity(const QuotaEntity& entity) {
  if (entity.empty()) return Invalid("A quota must be for a user, a client id or an address.");
  for (const auto& [type, name] : entity) {
    if (!IsEntityType(type)) {
      return Invalid("There are no quotas for the type '" + type + "'.");
    }
    if (name && name->empty()) return Invalid("The name of a " + type + " must not be empty.");
  }
  const auto ip = entity.find(kIpEntity);
  if (ip == entity.end()) return std::nullopt;
  if (entity.size() > 1) {
    return Invalid(
        "Invalid quota entity combination: an IP cannot be combined with a user or client id.");
  }
  if (ip->second && !PlainAddress(*ip->second)) {
    return Invalid(*ip->second + " is not a valid IP. Host names are not resolved.");
  }
  return std::nullopt;
}

// Kafka lets whole numbers be off by this much.
constexpr double kTolerance = 1e-6;

std::optional<Refusal> CheckValue(const QuotaEntity& entity, const std::string& key, double value) {
  const auto* const known = std::ranges::find(kQuotaKeys, key, &QuotaKey::name);
  if (known == std::end(kQuotaKeys) || known->of_addresses != entity.contains(kIpEntity)) {
    return Invalid("'" + key + "' is not a valid quota for this entity type.");
  }
  if (!std::isfinite(value)) return Invalid(key + " must be a number.");
  if (value <= 0) return Invalid(key + " must be greater than 0.");
  if (known->number == QuotaNumber::kAny) return std::nullopt;
  const double max = known->number == QuotaNumber::kWhole32
                         ? std::numeric_limits<std::int32_t>::max()
                         : static_cast<double>(std::numeric_limits<std::int64_t>::max());
  if (value > max || std::abs(value - std::round(value)) > kTolerance) {
    return Invalid(key + " must be a whole number.");
  }
  return std::nullopt;
}

// Appends the records that change one entity's quotas, if all changes are right.
std::optional<Refusal> Alter(const MetadataImage& image, const QuotaEntity& entity,
                             const Alteration& alteration, std::vector<MetadataRecord>& records) {
  if (std::optional<Refusal> refusal = CheckEntity(entity)) return refusal;
  const auto found = image.client_quotas().find(entity);
  const QuotaValues present = found == image.client_quotas().end() ? QuotaValues() : found->second;
  std::vector<MetadataRecord> changes;
  std::set<std::string_view> keys;
  for (const auto& op : alteration.ops) {
    if (!keys.insert(op.key).second) return Invalid("The quota " + op.key + " is named twice.");
    if (!op.remove) {
      if (std::optional<Refusal> refusal = CheckValue(entity, op.key, op.value)) return refusal;
    }
    const auto old = present.find(op.key);
    const bool changes_it =
        op.remove ? old != present.end() : old == present.end() || old->second != op.value;
    if (!changes_it) continue;
    protocol::ClientQuotaRecord record;
    for (const auto& [type, name] : entity) record.entity.push_back({type, name});
    record.key = op.key;
    record.value = op.remove ? 0 : op.value;
    record.remove = op.remove;
    changes.emplace_back(std::move(record));
  }
  std::ranges::move(changes, std::back_inserter(records));
  return std::nullopt;
}

using Component = protocol::DescribeClientQuotasRequest::ComponentData;

constexpr std::int8_t kMatchExactly = 0;
constexpr std::int8_t kMatchAnyName = 2;  // between them: the default

std::optional<Refusal> CheckComponent(const Component& component) {
  const std::string& type = component.entity_type;
  if (type.empty()) return Invalid("A filter must name a type of entity.");
  if (!IsEntityType(type)) {
    return Refusal{ErrorCode::kUnsupportedVersion,
                   "There are no quotas for the type '" + type + "'."};
  }
  if (component.match_type < kMatchExactly || component.match_type > kMatchAnyName) {
    return Invalid("There is no match type " + std::to_string(component.match_type) + ".");
  }
  if ((component.match_type == kMatchExactly) != component.match.has_value()) {
    return Invalid("A name is required for an exact match, and not allowed otherwise.");
  }
  return std::nullopt;
}

std::optional<Refusal> CheckFilter(const std::vector<Component>& components) {
  std::set<std::string_view> types;
  for (const Component& component : components) {
    if (!types.insert(component.entity_type).second) {
      return Invalid("A filter names the type '" + component.entity_type + "' more than once.");
    }
    if (std::optional<Refusal> refusal = CheckComponent(component)) return refusal;
  }
  if (types.contains(kIpEntity) && types.size() > 1) {
    return Invalid(
        "Invalid entity filter component combination: an IP cannot be combined with a user or "
        "client id.");
  }
  return std::nullopt;
}

bool Matches(const QuotaEntity& entity, const Component& component) {
  const auto part = entity.find(component.entity_type);
  if (part == entity.end()) return false;
  return component.match_type == kMatchAnyName || part->second == component.match;
}

}  // namespace

Plan<protocol::AlterClientQuotasResponse> PlanAlterClientQuotas(
    const MetadataImage& image, const protocol::AlterClientQuotasRequest& request) {
  Plan<protocol::AlterClientQuotasResponse> plan;
  std::map<QuotaEntity, std::size_t> answers;
  for (const Alteration& alteration : request.entries) {
    QuotaEntity entity;
    for (const auto& part : alteration.entity) entity[part.entity_type] = part.entity_name;
    const auto [answer, is_new] = answers.emplace(entity, plan.response.entries.size());
    if (!is_new) {  // as in Kafka, what the first one changes is changed
      Refuse(plan.response.entries[answer->second],
             Invalid("The entity is named more than once; only the first counts."));
      continue;
    }
    auto& result = plan.response.entries.emplace_back();
    result.error_message = std::nullopt;
    for (const auto& [type, name] : entity) result.entity.push_back({type, name});
    if (std::optional<Refusal> refusal = Alter(image, entity, alteration, plan.records)) {
      Refuse(result, std::move(*refusal));
    }
  }
  if (RefuseTooMany(plan.records, "quotas", plan.response.entries) || request.validate_only) {
    plan.records.clear();
  }
  return plan;
}

protocol::DescribeClientQuotasResponse DescribeQuotas(
    const MetadataImage& image, const protocol::DescribeClientQuotasRequest& request) {
  protocol::DescribeClientQuotasResponse response;
  response.entries = std::nullopt;
  if (std::optional<Refusal> refusal = CheckFilter(request.components)) {
    Refuse(response, std::move(*refusal));
    return response;
  }
  auto& entries = response.entries.emplace();
  for (const auto& [entity, values] : image.client_quotas()) {
    if (request.strict && entity.size() != request.components.size()) continue;
    const auto matches = [&](const Component& component) { return Matches(entity, component); };
    if (!std::ranges::all_of(request.components, matches)) continue;
    auto& entry = entries.emplace_back();
    for (const auto& [type, name] : entity) entry.entity.push_back({type, name});
    for (const auto& [key, value] : values) entry.values.push_back({key, value});
  }
  return response;
}

}  // namespace gneiss::server
