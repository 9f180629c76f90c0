// SPDX-License-Identifier: Apache-2.0
#include "server/registry/store/settings.h"

#include <algorithm>
#include <span>
#include <string>
#include <utility>

#include "protocol/base/text.h"
#include "server/registry/store/members.h"
#include "server/registry/store/metadata.h"

namespace gneiss::registry {
namespace {

// In the order of the enumerators.
constexpr std::string_view kLevelNames[] = {
    "NONE", "BACKWARD",       "BACKWARD_TRANSITIVE", "FORWARD", "FORWARD_TRANSITIVE",
    "FULL", "FULL_TRANSITIVE"};
constexpr std::string_view kModeNames[] = {"READWRITE", "READONLY", "READONLY_OVERRIDE", "IMPORT"};

template <class Enum>
std::optional<Enum> FindEnumerator(std::span<const std::string_view> names, std::string_view name) {
  const auto found = std::find(names.begin(), names.end(), UpperCase(name));
  if (found == names.end()) return std::nullopt;
  return static_cast<Enum>(found - names.begin());
}

Outcome<Json> ReadTextSetting(const Json& value) {
  if (const auto text = CoerceToText(value)) return Json::String(*text);
  return Reject(RegistryErrc::kBadRequest, "Expected a string");
}

Outcome<Json> ReadBoolSetting(const Json& value) {
  if (const auto flag = CoerceToBool(value)) return Json::Bool(*flag);
  return Reject(RegistryErrc::kBadRequest, "Expected true or false");
}

Outcome<Json> ReadLevelSetting(const Json& value) {
  if (ParseCompatibilityLevel(value.text())) return Json::String(UpperCase(value.text()));
  return Reject(RegistryErrc::kInvalidCompatibility,
                "Invalid compatibility level. Use one of " + Join(kLevelNames, ", "));
}

Outcome<Json> ReadPolicySetting(const Json& value) {
  const std::string policy = UpperCase(value.text());
  if (policy == "STRICT" || policy == "LENIENT") return Json::String(policy);
  return Reject(RegistryErrc::kInvalidCompatibility,
                "Invalid compatibility policy. Use STRICT or LENIENT");
}

struct Setting {
  std::string_view key;
  Outcome<Json> (*read)(const Json&);
  std::string_view request_key = key;
};

constexpr Setting kSettings[] = {
    {.key = "alias", .read = ReadTextSetting},
    {.key = "aliasForDeks", .read = ReadTextSetting},
    {.key = "normalize", .read = ReadBoolSetting},
    {.key = "validateFields", .read = ReadBoolSetting},
    {.key = "validateNewSchemas", .read = ReadBoolSetting},
    {.key = "validateRules", .read = ReadBoolSetting},
    {.key = "compatibilityLevel", .read = ReadLevelSetting, .request_key = "compatibility"},
    {.key = "compatibilityPolicy", .read = ReadPolicySetting},
    {.key = "compatibilityGroup", .read = ReadTextSetting},
    {.key = "defaultMetadata", .read = ReadMetadata},
    {.key = "overrideMetadata", .read = ReadMetadata},
    {.key = "defaultRuleSet", .read = ReadRuleSet},
    {.key = "overrideRuleSet", .read = ReadRuleSet},
};

void SetUnlessEmpty(Json& config, const Setting& setting, const Json& value) {
  if (value.is_null() || (value.is_string() && value.text().empty())) return;
  config.Set(setting.key, value);
}

}  // namespace

std::string_view CompatibilityLevelName(CompatibilityLevel level) {
  return kLevelNames[static_cast<std::size_t>(level)];
}

std::optional<CompatibilityLevel> ParseCompatibilityLevel(std::string_view name) {
  return FindEnumerator<CompatibilityLevel>(kLevelNames, name);
}

std::string_view ModeName(Mode mode) { return kModeNames[static_cast<std::size_t>(mode)]; }

std::optional<Mode> ParseMode(std::string_view name) {
  return FindEnumerator<Mode>(kModeNames, name);
}

Outcome<Json> ReadConfigUpdate(const Json& request) {
  if (!request.is_object()) {
    return Reject(RegistryErrc::kBadRequest, "The request must be a JSON object");
  }
  Json update = Json::Object();
  for (const Setting& setting : kSettings) {
    const Json* const member = request.Find(setting.request_key);
    if (member == nullptr) continue;
    Outcome<Json> value = member->is_null() ? Json() : setting.read(*member);
    if (!value) {
      return Reject(value.error().code,
                    value.error().message + " for '" + std::string(setting.request_key) + "'");
    }
    update.Set(setting.request_key, std::move(*value));
  }
  return update;
}

Json UpdatedConfig(const Json& config, const Json& update) {
  Json updated = Json::Object();
  for (const Setting& setting : kSettings) {
    const Json* const sent = update.Find(setting.request_key);
    SetUnlessEmpty(updated, setting, sent != nullptr ? *sent : MemberOf(config, setting.key));
  }
  return updated;
}

Json ReadStoredConfig(const Json& value) {
  Json config = Json::Object();
  for (const Setting& setting : kSettings) {
    const Json* const member = value.Find(setting.key);
    if (member != nullptr) SetUnlessEmpty(config, setting, setting.read(*member).value_or(Json()));
  }
  return config;
}

}  // namespace gneiss::registry
