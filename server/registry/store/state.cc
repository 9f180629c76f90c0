// SPDX-License-Identifier: Apache-2.0
#include "server/registry/store/state.h"

#include <algorithm>

#include "protocol/base/utf8.h"
#include "server/registry/store/members.h"
#include "server/registry/store/records.h"
#include "server/registry/store/subject.h"

namespace gneiss::registry {
namespace {

template <class Map, class Key>
const typename Map::mapped_type& FindOrEmpty(const Map& map, const Key& key) {
  static const auto* const kEmpty = new typename Map::mapped_type();
  const auto found = map.find(key);
  return found != map.end() ? found->second : *kEmpty;
}

// Erases `element` from map[key], and the key with its last element.
template <class Map, class Key, class Element>
void EraseNested(Map& map, const Key& key, const Element& element) {
  const auto found = map.find(key);
  if (found == map.end()) return;
  found->second.erase(element);
  if (found->second.empty()) map.erase(found);
}

std::pair<std::string, std::int32_t> TargetOf(const Reference& reference, const Entry& referrer) {
  return {QualifySubject(reference.subject, referrer.subject), reference.version};
}

}  // namespace

struct State::ParsedRecord {
  std::string_view key_bytes;
  const Json& key;
  const Json& value;  // null: a tombstone
  std::string subject;
  std::int64_t timestamp_ms;
  std::string& warning;
};

State::Applied State::Apply(std::string_view key, std::optional<std::string_view> value,
                            std::int64_t timestamp_ms) {
  constexpr std::size_t kQuotedBytesMax = 300;
  const Json key_json = ParseJson(key).value_or(Json());
  const Json value_json = value ? ParseJson(*value).value_or(Json::Bool(false)) : Json();
  std::string warning;
  const ParsedRecord record{key,          key_json,
                            value_json,   NormalizeSubject(MemberOf(key_json, "subject").text()),
                            timestamp_ms, warning};
  const bool is_skipped = !key_json.is_object() ||
                          (!value_json.is_null() && !value_json.is_object()) ||
                          !ApplyByType(record);
  if (is_skipped)
    warning = "skipped: " + (warning.empty() ? "it is malformed or of an unknown type" : warning);
  if (warning.empty()) return {};
  const auto add = [&](const std::string& name, std::string_view text) {
    if (!text.empty())
      warning +=
          " " + name + "=" + std::string(Utf8Prefix(ReplaceInvalidUtf8(text), kQuotedBytesMax));
  };
  add("subject", record.subject);
  add("version", MemberOf(key_json, "version").text());
  add("id", MemberOf(value_json, "id").text());
  if (MemberOf(key_json, "keytype").text() != "SCHEMA") add("key", key);
  return {is_skipped, warning};
}

bool State::ApplyByType(const ParsedRecord& record) {
  const std::string_view type = MemberOf(record.key, "keytype").text();
  if (type == "SCHEMA") return ApplySchema(record);
  if (type == "CONFIG") return ApplyConfig(record);
  if (type == "MODE") return ApplyMode(record);
  if (type == "CONTEXT") return ApplyContext(record);
  if (record.value.is_null()) return true;
  if (type == "DELETE_SUBJECT") return ApplyDeleteSubject(record);
  if (type == "CLEAR_SUBJECT") return ApplyClearSubject(record);
  return type == "NOOP" && ApplyMaxId(record);
}

bool State::ApplySchema(const ParsedRecord& record) {
  const std::string_view context = SplitSubject(record.subject).context;
  // Also the id of a record that is skipped below may be in use in somebody's data.
  RaiseMaxId(context, CoerceToInt32(MemberOf(record.value, "id")).value_or(0));
  const std::int32_t version = CoerceToInt32(MemberOf(record.key, "version")).value_or(0);
  if (version < 1) return false;
  TrackSpelling(record, SchemaKey(record.subject, version));
  if (record.value.is_null()) {
    Erase(record.subject, version);
    return true;
  }
  auto stored = ReadSchemaRequest(record.value);
  if (!stored || stored->id < 0 || stored->content.text.empty()) return false;
  const Uuid guid = GuidOf(stored->content);
  const auto entry = std::make_shared<Entry>(
      Entry{.subject = record.subject,
            .version = version,
            .id = stored->id,
            .content = std::move(stored->content),
            .guid = guid,
            .deleted = MemberOf(record.value, "deleted").is_true(),
            .timestamp_ms = record.timestamp_ms,
            .sequence = MemberOf(record.key, "seq").AsInt64().value_or(-1)});
  if (!CheckConflicts(record, *entry)) return false;
  Insert(entry);
  return true;
}

// False if `entry` has to be skipped.
bool State::CheckConflicts(const ParsedRecord& record, const Entry& entry) const {
  const EntryPtr old = FindOrEmpty(VersionsOf(entry.subject), entry.version);
  // Offsets change in a copy of the topic, but of two writers that raced the first has won.
  if (old != nullptr && entry.sequence >= 0 && entry.sequence == old->sequence &&
      entry.guid != old->guid) {
    record.warning = "an earlier record has the same seq";
    return false;
  }
  if (old != nullptr && old->id != entry.id)
    record.warning = "displaces id " + std::to_string(old->id) + " from its version";
  for (const EntryPtr& holder : WithId(SplitSubject(entry.subject).context, entry.id)) {
    const bool has_same_text = holder->content.text == entry.content.text;
    if (!has_same_text && holder != old) {
      record.warning = "its id belongs to another schema, of subject " + holder->subject + ";";
      return false;
    }
    if (!has_same_text || holder->content.references != entry.content.references)
      record.warning = "changes the schema of its id";
    if (has_same_text) break;
  }
  return true;
}

bool State::ApplyDeleteSubject(const ParsedRecord& record) {
  const auto last = CoerceToInt32(MemberOf(record.value, "version"));
  if (!last) return false;
  for (const auto& [version, entry] : Versions(VersionsOf(record.subject))) {
    if (version > *last || entry->deleted) continue;
    const auto deleted = std::make_shared<Entry>(*entry);
    deleted->deleted = true;
    Insert(deleted);
  }
  return true;
}

bool State::ApplyClearSubject(const ParsedRecord& record) {
  // A topic may have one such record for each subject, so only a context's scans them all.
  std::vector<EntryPtr> cleared;
  const auto [first, last] = SplitSubject(record.subject).name.empty()
                                 ? std::pair(subjects_.begin(), subjects_.end())
                                 : subjects_.equal_range(record.subject);
  for (auto subject = first; subject != last; ++subject) {
    if (!IsInScope(subject->first, record.subject)) continue;
    for (const auto& [version, entry] : subject->second) {
      if (entry->deleted) cleared.push_back(entry);
    }
  }
  for (const EntryPtr& entry : cleared) Erase(entry->subject, entry->version);
  return true;
}

bool State::ApplyConfig(const ParsedRecord& record) {
  TrackSpelling(record, ConfigKey(record.subject));
  if (record.value.is_null()) {
    configs_.erase(record.subject);
  } else {
    configs_[record.subject] = ReadStoredConfig(record.value);
  }
  return true;
}

bool State::ApplyMode(const ParsedRecord& record) {
  TrackSpelling(record, ModeKey(record.subject));
  if (record.value.is_null()) {
    modes_.erase(record.subject);
    return true;
  }
  const auto mode = ParseMode(MemberOf(record.value, "mode").text());
  if (mode) modes_[record.subject] = *mode;
  return mode.has_value();
}

bool State::ApplyContext(const ParsedRecord& record) {
  const std::string& context = MemberOf(record.key, "context").text();
  if (!context.starts_with('.') || context == kDefaultContext) return false;
  TrackSpelling(record, ContextKey(context));
  if (record.value.is_null()) {
    contexts_.erase(context);
  } else {
    contexts_.insert(context);
  }
  return true;
}

bool State::ApplyMaxId(const ParsedRecord& record) {
  const auto id = CoerceToInt32(MemberOf(record.value, "maxId"));
  if (id) RaiseMaxId(MemberOf(record.key, "context").text(), *id);
  return id.has_value();
}

void State::Insert(const EntryPtr& entry) {
  Erase(entry->subject, entry->version);
  subjects_[entry->subject][entry->version] = entry;
  ids_[std::string(SplitSubject(entry->subject).context)][entry->id].insert(entry);
  by_guid_[entry->guid].insert(entry);
  for (const Reference& reference : entry->content.references) {
    referrers_[TargetOf(reference, *entry)].insert(entry);
  }
  ++version_count_;
}

void State::Erase(std::string_view subject, std::int32_t version) {
  const EntryPtr entry = FindOrEmpty(VersionsOf(subject), version);
  if (entry == nullptr) return;
  if (!ReferrersOf(*entry).empty()) cache_->Clear();  // they were parsed with this text
  EraseNested(subjects_, subject, version);
  EraseNested(ids_[std::string(SplitSubject(subject).context)], entry->id, entry);
  EraseNested(by_guid_, entry->guid, entry);
  for (const Reference& reference : entry->content.references) {
    EraseNested(referrers_, TargetOf(reference, *entry), entry);
  }
  --version_count_;
}

void State::RaiseMaxId(std::string_view context, std::int32_t id) {
  if (id > MaxId(context)) max_ids_[std::string(context)] = id;
}

void State::TrackSpelling(const ParsedRecord& record, const std::string& our_key) {
  if (record.key_bytes == our_key) return;
  if (record.value.is_null()) {
    EraseNested(spellings_, our_key, std::string(record.key_bytes));
  } else {
    spellings_[our_key].emplace(record.key_bytes);
  }
}

const State::Versions& State::VersionsOf(std::string_view subject) const {
  return FindOrEmpty(subjects_, subject);
}

const State::Entries& State::WithId(std::string_view context, std::int32_t id) const {
  return FindOrEmpty(FindOrEmpty(ids_, context), id);
}

const State::Entries& State::WithGuid(const Uuid& guid) const {
  return FindOrEmpty(by_guid_, guid);
}

const State::Entries& State::ReferrersOf(const Entry& entry) const {
  return FindOrEmpty(referrers_, std::pair(entry.subject, entry.version));
}

std::int32_t State::MaxId(std::string_view context) const { return FindOrEmpty(max_ids_, context); }

std::set<std::string> State::OtherSpellings(std::string_view key) const {
  return FindOrEmpty(spellings_, key);
}

}  // namespace gneiss::registry
