// SPDX-License-Identifier: Apache-2.0
#include "server/registry/store/metadata.h"

#include <algorithm>
#include <map>
#include <set>
#include <span>
#include <utility>

#include "server/registry/store/members.h"

namespace gneiss::registry {
namespace {

// Returns the canonical form of a value that is not null; none if it has the wrong type.
using CanonicalReader = std::optional<Json> (*)(const Json&);

struct MemberSpec {
  std::string_view key;
  CanonicalReader read;
};

bool IsEmptyValue(const Json& value) {
  return !value.is_bool() && value.text().empty() && value.items().empty() &&
         value.members().empty();
}

std::optional<Json> ReadTextValue(const Json& value) {
  const auto text = CoerceToText(value);
  return text ? std::optional(Json::String(*text)) : std::nullopt;
}

std::optional<Json> ReadTextSet(const Json& value) {
  if (!value.is_array()) return std::nullopt;
  std::set<std::string_view> texts;
  for (const Json& item : value.items()) {
    const auto text = CoerceToText(item);
    if (!text) return std::nullopt;
    texts.insert(*text);
  }
  Json sorted = Json::Array();
  for (const std::string_view text : texts) sorted.Append(Json::String(text));
  return sorted;
}

// Of members with one key, the last counts.
template <CanonicalReader read>
std::optional<Json> ReadSortedMap(const Json& value) {
  if (!value.is_object()) return std::nullopt;
  std::map<std::string_view, const Json*> by_key;
  for (const JsonMember& member : value.members()) by_key[member.key] = &member.value;
  Json sorted = Json::Object();
  for (const auto& [key, member] : by_key) {
    if (member->is_null()) continue;
    auto canonical = read(*member);
    if (!canonical) return std::nullopt;
    sorted.members().push_back({std::string(key), std::move(*canonical)});
  }
  return sorted;
}

std::optional<Json> ReadKnownMembers(const Json& value, std::span<const MemberSpec> specs) {
  if (!value.is_object()) return std::nullopt;
  Json object = Json::Object();
  for (const MemberSpec& spec : specs) {
    const Json& member = MemberOf(value, spec.key);
    if (member.is_null()) continue;
    auto canonical = spec.read(member);
    if (!canonical) return std::nullopt;
    if (!IsEmptyValue(*canonical)) object.Set(spec.key, std::move(*canonical));
  }
  return object;
}

// The order of members in these tables is part of the guid.
constexpr MemberSpec kMetadataMembers[] = {{"tags", ReadSortedMap<ReadTextSet>},
                                           {"properties", ReadSortedMap<ReadTextValue>},
                                           {"sensitive", ReadTextSet}};
constexpr MemberSpec kRuleMembers[] = {{"name", ReadTextValue},
                                       {"doc", ReadTextValue},
                                       {"kind", ReadTextValue},
                                       {"mode", ReadTextValue},
                                       {"type", ReadTextValue},
                                       {"tags", ReadTextSet},
                                       {"params", ReadSortedMap<ReadTextValue>},
                                       {"expr", ReadTextValue},
                                       {"onSuccess", ReadTextValue},
                                       {"onFailure", ReadTextValue}};

std::optional<Json> ReadRules(const Json& value) {
  if (!value.is_array()) return std::nullopt;
  Json rules = Json::Array();
  for (Json item : value.items()) {
    if (!item.is_object() || MemberOf(item, "name").text().empty()) return std::nullopt;
    if (MemberOf(item, "kind").text().empty()) item.Set("kind", Json::String("TRANSFORM"));
    if (MemberOf(item, "mode").text().empty()) item.Set("mode", Json::String("WRITEREAD"));
    auto rule = ReadKnownMembers(item, kRuleMembers);
    if (!rule) return std::nullopt;
    rule->Set("disabled", Json::Bool(CoerceToBool(MemberOf(item, "disabled")).value_or(false)));
    rules.Append(std::move(*rule));
  }
  return rules;
}

constexpr MemberSpec kRuleSetMembers[] = {{"migrationRules", ReadRules},
                                          {"domainRules", ReadRules},
                                          {"encodingRules", ReadRules},
                                          {"enableAt", ReadTextValue}};

// A rule replaces the one with its name. Duplicates in maps and sets are left to the reader.
Json Concatenated(Json base, const Json& overlay) {
  if (base.is_null() || overlay.is_string()) return overlay;
  std::set<std::string_view> names;
  for (const Json& item : overlay.items()) names.insert(MemberOf(item, "name").text());
  std::erase_if(base.items(), [&](const Json& item) {
    return item.is_object() && names.contains(MemberOf(item, "name").text());
  });
  for (const Json& item : overlay.items()) base.Append(item);
  for (const JsonMember& member : overlay.members()) base.members().push_back(member);
  return base;
}

// REQUIRES: each layer is null or valid under `specs`.
Json MergeLayers(std::initializer_list<const Json*> layers, std::span<const MemberSpec> specs) {
  Json merged;
  for (const Json* const layer : layers) {
    if (merged.is_null() && !layer->is_null()) merged = Json::Object();
    for (const auto& [key, value] : layer->members()) {
      merged.Set(key, Concatenated(MemberOf(merged, key), value));
    }
  }
  return ReadKnownMembers(merged, specs).value_or(Json());
}

// The values of known members, in order; of the maps among them also the keys.
void AppendGuidInput(const Json& value, std::string& out) {
  out += value.is_true() ? "\x01" : value.text();
  for (const Json& item : value.items()) AppendGuidInput(item, out);
  for (const JsonMember& member : value.members()) {
    if (!member.value.is_object()) AppendGuidInput(member.value, out);
    for (const auto& [key, mapped] : member.value.members()) {
      out += key;
      AppendGuidInput(mapped, out);
    }
  }
}

}  // namespace

Outcome<Json> ReadMetadata(const Json& value) {
  if (value.is_null()) return value;
  if (auto metadata = ReadKnownMembers(value, kMetadataMembers)) return std::move(*metadata);
  return Reject(RegistryErrc::kBadRequest,
                "Metadata must be {tags:{path:[tag]}, properties:{key:value}, sensitive:[key]}");
}

Outcome<Json> ReadRuleSet(const Json& value) {
  if (value.is_null()) return value;
  if (auto rule_set = ReadKnownMembers(value, kRuleSetMembers)) return std::move(*rule_set);
  return Reject(RegistryErrc::kBadRequest,
                "A rule set must be an object with lists of well-formed rules, each with a name");
}

const Json& MetadataProperty(const Json& metadata, std::string_view key) {
  return MemberOf(MemberOf(metadata, "properties"), key);
}

Json WithMetadataProperty(const Json& metadata, std::string_view key, Json value) {
  const Json overlay = Json::Object().Set("properties", Json::Object().Set(key, std::move(value)));
  return MergeLayers({&metadata, &overlay}, kMetadataMembers);
}

SchemaContent WithInheritedMetadata(SchemaContent content, const Entry* latest,
                                    const Json& config) {
  if (latest != nullptr) {
    if (content.metadata.is_null()) content.metadata = latest->content.metadata;
    if (content.rule_set.is_null()) content.rule_set = latest->content.rule_set;
  }
  content.metadata = MergeLayers({&MemberOf(config, "defaultMetadata"), &content.metadata,
                                  &MemberOf(config, "overrideMetadata")},
                                 kMetadataMembers);
  content.rule_set = MergeLayers({&MemberOf(config, "defaultRuleSet"), &content.rule_set,
                                  &MemberOf(config, "overrideRuleSet")},
                                 kRuleSetMembers);
  // An empty rule set ends the inheritance of rules, but does not make another schema.
  if (IsEmptyValue(content.rule_set)) content.rule_set = Json();
  return content;
}

bool HasDefaultsOrOverrides(const Json& config) {
  return std::ranges::any_of(config.members(), [](const JsonMember& member) {
    return member.key.starts_with("default") || member.key.starts_with("override");
  });
}

std::string GuidInput(const Json& metadata_or_rule_set) {
  if (metadata_or_rule_set.is_null()) return "";
  std::string input = "\x01";
  AppendGuidInput(metadata_or_rule_set, input);
  return input;
}

}  // namespace gneiss::registry
