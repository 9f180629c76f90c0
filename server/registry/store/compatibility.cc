// SPDX-License-Identifier: Apache-2.0
#include "server/registry/store/compatibility.h"

#include <ranges>
#include <utility>

#include "protocol/base/utf8.h"
#include "server/registry/store/lookup.h"
#include "server/registry/store/members.h"
#include "server/registry/store/metadata.h"

namespace gneiss::registry {
namespace {

constexpr std::size_t kQuotedSchemaBytesMax = 10'240;

struct Checks {
  bool backward = false;
  bool forward = false;
  bool transitive = false;
  bool lenient = false;
};

Checks ChecksOf(const Json& config) {
  const std::string& level = MemberOf(config, "compatibilityLevel").text();
  return {.backward = level.starts_with("BACKWARD") || level.starts_with("FULL"),
          .forward = level.starts_with("FORWARD") || level.starts_with("FULL"),
          .transitive = level.ends_with("_TRANSITIVE"),
          .lenient = MemberOf(config, "compatibilityPolicy").text() == "LENIENT"};
}

std::vector<std::string> ComparePair(const Schema& added, const Schema& old, const Checks& checks) {
  if (added.type() != old.type()) {
    return {"The old version has a different schema type: " +
            std::string(SchemaTypeName(old.type()))};
  }
  std::vector<std::string> messages;
  const auto report = [&](const std::vector<Incompatibility>& found) {
    for (const Incompatibility& one : found) messages.push_back(IncompatibilityText(one));
  };
  if (checks.forward) {
    report(old.CheckReads(added, {.reader = "old", .writer = "new", .lenient = checks.lenient}));
  }
  if (checks.backward) report(added.CheckReads(old, {.lenient = checks.lenient}));
  return messages;
}

}  // namespace

Outcome<std::vector<std::string>> TestCompatibility(const State& state, std::string_view subject,
                                                    std::optional<std::int32_t> version,
                                                    const SchemaRequest& request) {
  std::vector<EntryPtr> previous;
  if (!version) {
    previous = VisibleVersions(state, subject, Deleted::kExclude);
  } else if (EntryPtr entry = FindVersion(state, subject, *version, Deleted::kExclude)) {
    previous.push_back(std::move(entry));
  } else if (*version != kLatestVersion) {
    return VersionNotFound(*version);
  }
  const Json config = EffectiveConfig(state, subject);
  const ParseOptions options = OptionsForNewVersion(request, config, EffectiveMode(state, subject));
  const auto parsed = ParseContent(state, subject, request.content, options);
  if (!parsed) return std::unexpected(parsed.error());
  return CheckCompatibility(state, config, *parsed, std::move(previous));
}

Outcome<std::vector<std::string>> CheckCompatibility(const State& state, const Json& config,
                                                     const ParsedContent& parsed,
                                                     std::vector<EntryPtr> previous) {
  const Checks checks = ChecksOf(config);
  if (!checks.backward && !checks.forward) return {};
  if (const Json* const group = config.Find("compatibilityGroup")) {
    const Json& value = MetadataProperty(parsed.content.metadata, group->text());
    std::erase_if(previous, [&](const EntryPtr& entry) {
      return MetadataProperty(entry->content.metadata, group->text()) != value;
    });
  }
  for (const EntryPtr& entry : previous | std::views::reverse) {
    const auto old = ParseEntry(state, entry);
    if (!old) return std::unexpected(old.error());
    std::vector<std::string> messages = ComparePair(*parsed.schema, **old, checks);
    if (!messages.empty()) {
      const std::string quoted = MendedUtf8(entry->content.text, kQuotedSchemaBytesMax);
      messages.push_back("{oldSchemaVersion: " + std::to_string(entry->version) + "}");
      messages.push_back("{oldSchema: '" + quoted + "'}");
      messages.push_back("{validateFields: 'false', compatibility: '" +
                         MemberOf(config, "compatibilityLevel").text() + "'}");
      return messages;
    }
    if (!checks.transitive) break;
  }
  return {};
}

}  // namespace gneiss::registry
