// SPDX-License-Identifier: Apache-2.0
#include "server/registry/store/decisions.h"

#include <algorithm>
#include <limits>
#include <string>
#include <utility>

#include "protocol/base/text.h"
#include "server/registry/store/compatibility.h"
#include "server/registry/store/lookup.h"
#include "server/registry/store/metadata.h"
#include "server/registry/store/write_steps.h"

namespace gneiss::registry {
namespace {

std::unexpected<RegistryError> NotPermitted(std::string why) {
  return Reject(RegistryErrc::kNotPermitted, std::move(why));
}

Outcome<std::int32_t> Successor(std::int32_t highest, const std::string& what) {
  if (highest < std::numeric_limits<std::int32_t>::max()) return highest + 1;
  return NotPermitted("There is no " + what + " above " + std::to_string(highest));
}

// The decision about one request to register a schema.
class Registration {
 public:
  Registration(const State& state, std::string_view subject, const SchemaRequest& request)
      : state_(state),
        subject_(subject),
        context_(SplitSubject(subject).context),
        request_(request),
        config_(EffectiveConfig(state, subject)),
        mode_(EffectiveMode(state, subject)),
        latest_(FindVersion(state, subject, kLatestVersion, Deleted::kExclude)) {}

  Outcome<Decision<EntryPtr>> Decide() const {
    const Outcome<EntryPtr> existing = FindAsRequested();
    if (!existing) return std::unexpected(existing.error());
    if (*existing != nullptr) return Decision<EntryPtr>{*existing};

    if (auto allowed = CheckMode(); !allowed) return std::unexpected(allowed.error());
    const auto version = ChooseVersion();
    if (!version) return std::unexpected(version.error());
    auto parsed = ParseContent(state_, subject_, CompletedContent(*version),
                               OptionsForNewVersion(request_, config_, mode_));
    if (!parsed) return std::unexpected(parsed.error());
    if (EntryPtr entry = FindExisting(*parsed)) return Decision<EntryPtr>{std::move(entry)};
    if (auto fits = CheckCompatible(*parsed); !fits) return std::unexpected(fits.error());

    Entry entry{.subject = subject_, .version = *version, .content = std::move(parsed->content)};
    entry.guid = GuidOf(entry.content);
    const auto id = ChooseId(entry);
    if (!id) return std::unexpected(id.error());
    entry.id = *id;
    return Store(std::make_shared<Entry>(std::move(entry)));
  }

 private:
  bool has_text() const { return !Trim(request_.content.text).empty(); }

  // A live match is the answer in any mode, even if it would not pass as a new schema.
  Outcome<EntryPtr> FindAsRequested() const {
    if (latest_ == nullptr || !has_text() || HasDefaultsOrOverrides(config_)) return nullptr;
    const ParseOptions options = OptionsForLookUp(request_, config_, mode_);
    if (!options.normalize && request_.id < 0 && request_.version == 0) {
      EntryPtr entry = FindIdentical(state_, subject_, request_.content, Deleted::kExclude);
      if (entry != nullptr) return entry;
    }
    const auto parsed = ParseContent(state_, subject_, request_.content, options);
    if (!parsed) return std::unexpected(parsed.error());
    return FindExisting(*parsed);
  }

  EntryPtr FindExisting(const ParsedContent& parsed) const {
    if (request_.id < 0 && request_.version > 0) return nullptr;  // asks for a new version
    if (request_.id < 0 && request_.version == 0) {
      return FindEquivalent(state_, subject_, parsed, Deleted::kExclude);
    }
    for (const auto& [version, entry] : state_.VersionsOf(subject_)) {
      if (entry->deleted || (request_.id >= 0 && entry->id != request_.id)) continue;
      if (request_.version > 0 && version != request_.version) continue;
      if (request_.version < 0 && entry != latest_) continue;
      if (IsEquivalent(state_, parsed, entry)) return entry;
    }
    return nullptr;
  }

  Outcome<void> CheckMode() const {
    if (mode_ == Mode::kImport && request_.id < 0) {
      return NotPermitted("Subject " + subject_ + " is in import mode, so a schema needs an id");
    }
    if (mode_ == Mode::kReadWrite && request_.id >= 0) {
      return NotPermitted("Subject " + subject_ + " is not in import mode, so no id can be chosen");
    }
    return CheckWritable(state_, subject_);
  }

  Outcome<std::int32_t> ChooseVersion() const {
    if (mode_ == Mode::kImport && request_.version > 0) return request_.version;
    const State::Versions& versions = state_.VersionsOf(subject_);
    auto next = Successor(versions.empty() ? 0 : versions.rbegin()->first, "version");
    if (!next || request_.version <= 0 || request_.version == *next) return next;
    return Reject(RegistryErrc::kInvalidSchema,
                  "Invalid schema: the next version is " + std::to_string(*next));
  }

  // What the request leaves out is taken from the latest version and from the config.
  SchemaContent CompletedContent(std::int32_t version) const {
    if (mode_ == Mode::kImport) return request_.content;
    SchemaContent content = WithInheritedMetadata(request_.content, latest_.get(), config_);
    if (!has_text() && latest_ != nullptr) {
      content.type = latest_->content.type;
      content.text = latest_->content.text;
      content.references = latest_->content.references;
    }
    if (request_.version != 0 || !MetadataProperty(content.metadata, kVersionProperty).is_null()) {
      content.metadata =
          WithMetadataProperty(content.metadata, kVersionProperty, Json::Integer(version));
    }
    return content;
  }

  Outcome<void> CheckCompatible(const ParsedContent& parsed) const {
    if (mode_ == Mode::kImport) return {};
    const auto messages = CheckCompatibility(state_, config_, parsed,
                                             VisibleVersions(state_, subject_, Deleted::kExclude));
    if (!messages) return std::unexpected(messages.error());
    if (messages->empty()) return {};
    // Clients match the beginning of this message.
    return Reject(RegistryErrc::kIncompatible,
                  "Schema being registered is incompatible with an earlier schema for subject \"" +
                      subject_ + "\", details: [" + Join(*messages, ", ") + "]");
  }

  Outcome<std::int32_t> ChooseId(const Entry& entry) const {
    if (request_.id >= 0) {
      const State::Entries& holders = state_.WithId(context_, request_.id);
      if (holders.empty() || (*holders.begin())->content == entry.content) return request_.id;
      return NotPermitted("Id " + std::to_string(request_.id) + " belongs to another schema");
    }
    // Equal guids do not prove equal content: MD5 has collisions, and its input no separators.
    for (const EntryPtr& other : state_.WithGuid(entry.guid)) {
      if (SplitSubject(other->subject).context == context_ && other->content == entry.content) {
        return other->id;
      }
    }
    return Successor(state_.MaxId(context_), "id");
  }

  Outcome<Decision<EntryPtr>> Store(const EntryPtr& entry) const {
    std::vector<StoreRecord> records;
    if (context_ != kDefaultContext && !state_.contexts().contains(context_)) {
      records.push_back(ContextRecord(context_));
    }
    const EntryPtr replaced = FindVersion(state_, subject_, entry->version, Deleted::kInclude);
    if (replaced != nullptr && replaced->id != entry->id) {
      if (!replaced->deleted || !state_.ReferrersOf(*replaced).empty() ||
          RefersTo(*entry, *replaced)) {
        return NotPermitted("Version " + std::to_string(entry->version) + " of subject '" +
                            subject_ + "' is in use with id " + std::to_string(replaced->id));
      }
      AppendRemovals(state_, {&replaced, 1}, records);
    }
    records.push_back(SchemaRecord(*entry));
    if (auto fits = CheckRecordSize(records.back()); !fits) return std::unexpected(fits.error());
    // The new version supersedes the soft-deleted ones that have its id.
    for (const EntryPtr& old : VisibleVersions(state_, subject_, Deleted::kOnly)) {
      if (old->id == entry->id && old->version < entry->version &&
          state_.ReferrersOf(*old).empty()) {
        AppendTombstones(state_, SchemaKey(subject_, old->version), records);
      }
    }
    return Decision<EntryPtr>{entry, std::move(records)};
  }

  static bool RefersTo(const Entry& referrer, const Entry& target) {
    return std::ranges::any_of(referrer.content.references, [&](const Reference& reference) {
      return reference.version == target.version &&
             QualifySubject(reference.subject, referrer.subject) == target.subject;
    });
  }

  const State& state_;
  const std::string subject_;
  const std::string_view context_;
  const SchemaRequest& request_;
  const Json config_;
  const Mode mode_;
  const EntryPtr latest_;
};

}  // namespace

Outcome<Decision<EntryPtr>> Register(const State& state, std::string_view subject,
                                     const SchemaRequest& request) {
  if (auto valid = CheckSubject(subject); !valid) return std::unexpected(valid.error());
  return Registration(state, subject, request).Decide();
}

}  // namespace gneiss::registry
