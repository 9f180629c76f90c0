// SPDX-License-Identifier: Apache-2.0
#include <utility>

#include "protocol/messages/incremental_alter_configs.h"
#include "server/config/config_change.h"
#include "server/config/event_topics.h"
#include "server/metadata/metadata_source.h"
#include "server/seed/apply.h"

namespace gneiss::seed {
namespace {

// With these a topic takes any record, and keeps its timestamp.
constexpr std::pair<const char*, const char*> kUncheckedConfigs[] = {
    {"cleanup.policy", ""},
    {"confluent.key.schema.validation", "false"},
    {"confluent.value.schema.validation", "false"},
    {"internal.segment.bytes", "1073741824"},
    {"max.decompressed.message.bytes", "2147483639"},
    {"max.message.bytes", "1073741824"},
    {"message.timestamp.after.max.ms", "9223372036854775807"},
    {"message.timestamp.before.max.ms", "9223372036854775807"},
    {"message.timestamp.type", "CreateTime"},
    {"segment.bytes", "1073741824"},
};
constexpr std::size_t kRestoredTopicsPerRequest = 200;

// Sets the configs above, or with `original` resets them to what it has.
Status AlterRestoredTopics(const Seed& seed, const server::MetadataImage* original,
                           const Target& target) {
  constexpr auto kTopic = server::ConfigResourceType::kTopic;
  const server::ConfigMap unchecked(std::begin(kUncheckedConfigs), std::end(kUncheckedConfigs));
  std::vector<protocol::IncrementalAlterConfigsRequest> requests;
  for (const Topic& topic : seed.topics) {
    if (!topic.restore) continue;
    if (requests.empty() || requests.back().resources.size() == kRestoredTopicsPerRequest)
      requests.emplace_back();
    requests.back().resources.push_back({std::to_underlying(kTopic), topic.name, {}});
    const server::ConfigMap& wanted =
        original != nullptr ? original->Configs(kTopic, topic.name) : unchecked;
    const bool keeps_policy =
        server::ReadEventConfig(*target.broker.metadata().image(), topic.name).has_conditions;
    for (const auto& [name, value] : unchecked) {
      if (keeps_policy && name == "cleanup.policy") continue;
      const bool is_set = wanted.contains(name);
      requests.back().resources.back().configs.push_back(
          {name,
           static_cast<std::int8_t>(is_set ? server::ConfigOp::kSet : server::ConfigOp::kDelete),
           is_set ? std::optional(wanted.at(name)) : std::nullopt});
    }
  }
  for (const auto& request : requests) {
    GNEISS_ASSIGN_OR_RETURN(
        const auto response,
        target.client.ToSelf().Call<protocol::IncrementalAlterConfigsResponse>(request));
    for (const auto& result : response.responses) {
      if (result.error_code == 0) continue;
      return Fail(Errc::kInvalidArgument, "cannot restore topic " + result.resource_name + ": " +
                                              ErrorText(result.error_code, result.error_message));
    }
  }
  return {};
}

}  // namespace

Status SuspendRecordChecks(const Seed& seed, const Target& target) {
  return AlterRestoredTopics(seed, nullptr, target);
}

Status ResumeRecordChecks(const Seed& seed, const server::MetadataImage& before,
                          const Target& target) {
  return AlterRestoredTopics(seed, &before, target);
}

}  // namespace gneiss::seed
