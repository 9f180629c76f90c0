// SPDX-License-Identifier: Apache-2.0
#include "server/registry/store/lookup.h"

#include <ranges>
#include <string>
#include <utility>

#include "server/registry/store/members.h"
#include "server/registry/store/metadata.h"

namespace gneiss::registry {
namespace {

// The version property may be missing on one side, since the registry adds it itself.
bool HasEquivalentMetadata(const Json& requested, const Entry& entry) {
  const Json& stored = entry.content.metadata;
  const auto requested_version = CoerceToInt32(MetadataProperty(requested, kVersionProperty));
  const auto stored_version = CoerceToInt32(MetadataProperty(stored, kVersionProperty));
  if (requested_version.has_value() == stored_version.has_value()) return requested == stored;
  return requested_version.value_or(entry.version) == entry.version &&
         WithMetadataProperty(requested, kVersionProperty, Json()) ==
             WithMetadataProperty(stored, kVersionProperty, Json());
}

// Null if the subject does not have the schema.
Outcome<EntryPtr> LookUpInSubject(const State& state, std::string_view subject,
                                  const SchemaRequest& request, Deleted deleted) {
  if (request.content.text.empty()) return nullptr;
  const Json config = EffectiveConfig(state, subject);
  const ParseOptions options = OptionsForLookUp(request, config, EffectiveMode(state, subject));
  if (!options.normalize) {
    if (EntryPtr entry = FindIdentical(state, subject, request.content, deleted)) return entry;
  }
  auto parsed = ParseContent(state, subject, request.content, options);
  if (!parsed) return std::unexpected(parsed.error());
  if (EntryPtr entry = FindEquivalent(state, subject, *parsed, deleted)) return entry;

  const EntryPtr latest = FindVersion(state, subject, kLatestVersion, Deleted::kExclude);
  SchemaContent inherited = WithInheritedMetadata(parsed->content, latest.get(), config);
  if (inherited == parsed->content) return nullptr;
  return FindEquivalent(state, subject, {std::move(inherited), parsed->schema}, deleted);
}

}  // namespace

Outcome<EntryPtr> LookUp(const State& state, std::string_view subject, const SchemaRequest& request,
                         Deleted deleted) {
  for (const std::string& candidate : SubjectInEachContext(state, subject)) {
    const bool is_fallback = candidate != subject;
    if (is_fallback && state.VersionsOf(candidate).empty()) continue;
    Outcome<EntryPtr> entry = LookUpInSubject(state, candidate, request, deleted);
    if (entry ? *entry != nullptr : !is_fallback) return entry;
  }
  return SchemaNotFound(state, subject, deleted);
}

EntryPtr FindIdentical(const State& state, std::string_view subject, const SchemaContent& content,
                       Deleted deleted) {
  for (const auto& [version, entry] : state.VersionsOf(subject) | std::views::reverse) {
    if (IsVisible(*entry, deleted) && entry->content == content) return entry;
  }
  return nullptr;
}

EntryPtr FindEquivalent(const State& state, std::string_view subject, const ParsedContent& parsed,
                        Deleted deleted) {
  if (EntryPtr entry = FindIdentical(state, subject, parsed.content, deleted)) return entry;
  for (const auto& [version, entry] : state.VersionsOf(subject) | std::views::reverse) {
    if (IsVisible(*entry, deleted) && IsEquivalent(state, parsed, entry)) return entry;
  }
  return nullptr;
}

bool IsEquivalent(const State& state, const ParsedContent& parsed, const EntryPtr& entry) {
  const SchemaContent& requested = parsed.content;
  const SchemaContent& stored = entry->content;
  // A request without references may have the referenced types inline.
  if (!requested.references.empty() && requested.references != stored.references) return false;
  if (requested.type != stored.type || requested.rule_set != stored.rule_set) return false;
  if (!HasEquivalentMetadata(requested.metadata, *entry)) return false;
  if (requested.text == stored.text) return true;
  // Another registry may have stored another canonical form.
  const Outcome<SchemaPtr> schema = ParseEntry(state, entry);
  return schema &&
         (parsed.schema->IsEquivalentTo(**schema) || (*schema)->CanonicalText() == requested.text);
}

ParseOptions OptionsForLookUp(const SchemaRequest& request, const Json& config, Mode mode) {
  // Records may carry the guid of an imported schema, which changes with its text.
  if (mode == Mode::kImport) return {.normalize = false, .validate = false};
  return {.normalize = request.normalize || MemberOf(config, "normalize").is_true(),
          .validate = true};
}

ParseOptions OptionsForNewVersion(const SchemaRequest& request, const Json& config, Mode mode) {
  ParseOptions options = OptionsForLookUp(request, config, mode);
  options.validate_as_new =
      options.validate && CoerceToBool(MemberOf(config, "validateNewSchemas")).value_or(true);
  return options;
}

}  // namespace gneiss::registry
