// SPDX-License-Identifier: Apache-2.0
// What tiered storage keeps in the metadata store.
#include <sstream>
#include <utility>

#include "engine/api/remote_tier.h"

namespace gneiss::engine {
namespace {

// ON DISK: a line "ID NAME DELETED_AT" for each topic.
constexpr char kListedTopicsProperty[] = "remote.topics";

Result<std::string> PropertyOrEmpty(MetadataLog& metadata, const char* name) {
  Result<std::string> text = metadata.GetProperty(name);
  if (!text && text.error().code == Errc::kNotFound) return std::string();
  return text;
}

}  // namespace

Result<std::string> LastRemoteUrl(MetadataLog& metadata) {
  return PropertyOrEmpty(metadata, kRemoteUrlProperty);
}

Result<ListedTopics> ReadListedTopics(MetadataLog& metadata) {
  GNEISS_ASSIGN_OR_RETURN(const std::string text, PropertyOrEmpty(metadata, kListedTopicsProperty));
  ListedTopics topics;
  std::istringstream words(text);
  for (std::string word; words >> word;) {
    const Result<Uuid> id = Uuid::Parse(word);
    ListedTopic topic;
    if (!id || !(words >> topic.name >> topic.deleted_at))
      return Fail(Errc::kCorrupt, "the list of tiered topics in the metadata is damaged");
    topics[*id] = std::move(topic);
  }
  return topics;
}

Status WriteListedTopics(MetadataLog& metadata, const ListedTopics& topics) {
  std::string text;
  for (const auto& [id, topic] : topics)
    text += id.ToString() + " " + topic.name + " " + std::to_string(topic.deleted_at) + "\n";
  return metadata.SetProperty(kListedTopicsProperty, text);
}

}  // namespace gneiss::engine
