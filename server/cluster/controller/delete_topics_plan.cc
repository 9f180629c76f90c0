// SPDX-License-Identifier: Apache-2.0
#include "server/cluster/controller/delete_topics_plan.h"
#include "server/cluster/controller/tiering_plan.h"

#include <cstddef>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <unordered_map>
#include <utility>

namespace gneiss::server {
namespace {

using Deleted = protocol::DeleteTopicsResponse::DeletableTopicResult;

constexpr std::int16_t kFirstVersionWithDisabledCode = 3;

// A topic as the request names it: by name or by id.
struct NamedTopic {
  std::optional<std::string> name;
  Uuid id;
};

std::vector<NamedTopic> TopicsOf(const protocol::DeleteTopicsRequest& request) {
  std::vector<NamedTopic> named;
  for (const auto& topic : request.topics) named.push_back({topic.name, topic.topic_id});
  for (const std::string& name : request.topic_names) named.push_back({name, Uuid()});
  return named;
}

// One answer in the making, and the topic that it is about, if there is one.
struct DeletionAnswer {
  Deleted result;
  std::shared_ptr<const TopicImage> topic;
};

DeletionAnswer LookAt(const MetadataImage& image, const NamedTopic& named) {
  DeletionAnswer answer;
  answer.result.name = named.name;
  answer.result.topic_id = named.id;
  if (named.name.has_value() != named.id.IsZero()) {
    Refuse(answer.result, {ErrorCode::kInvalidRequest,
                           named.name ? "You may not specify both topic name and topic id."
                                      : "Neither topic name nor id were specified."});
    return answer;
  }
  answer.topic = named.name ? image.FindTopic(*named.name) : image.FindTopic(named.id);
  if (answer.topic == nullptr) {
    Refuse(answer.result, named.name ? Refusal{ErrorCode::kUnknownTopicOrPartition,
                                               "This server does not host this topic-partition."}
                                     : Refusal{ErrorCode::kUnknownTopicId,
                                               "This server does not host this topic ID."});
  }
  return answer;
}

// The topic is named by `again` as well as in `first`.
void RefuseRepetition(DeletionAnswer& first, const NamedTopic& again) {
  first.topic = nullptr;
  // What names nothing, or both, has been refused already, however often it occurs.
  if (again.name.has_value() != again.id.IsZero()) return;
  std::string why = "The provided topic name maps to an ID that was already supplied.";
  if (again.name && first.result.name == again.name) why = "Duplicate topic name.";
  if (!again.name && first.result.topic_id == again.id) why = "Duplicate topic id.";
  if (again.name) first.result.name = again.name;
  if (!again.id.IsZero()) first.result.topic_id = again.id;
  Refuse(first.result, {ErrorCode::kInvalidRequest, std::move(why)});
}

// What is meant: a topic by its id, so that its name and its id meet here, else what was said.
struct Meant {
  std::optional<std::string_view> name;
  Uuid id;
  bool operator==(const Meant&) const = default;

  struct Hash {
    std::size_t operator()(const Meant& meant) const noexcept {
      return std::hash<std::string_view>()(meant.name.value_or("")) ^ std::hash<Uuid>()(meant.id);
    }
  };
};

std::vector<DeletionAnswer> LookAtAll(const MetadataImage& image,
                                      const std::vector<NamedTopic>& topics) {
  std::vector<DeletionAnswer> answers;
  std::unordered_map<Meant, std::size_t, Meant::Hash> index;
  for (const NamedTopic& named : topics) {
    DeletionAnswer answer = LookAt(image, named);
    const Meant meant =
        answer.topic ? Meant{std::nullopt, answer.topic->id} : Meant{named.name, named.id};
    const auto [at, is_new] = index.emplace(meant, answers.size());
    if (is_new) {
      answers.push_back(std::move(answer));
    } else {
      RefuseRepetition(answers[at->second], named);
    }
  }
  return answers;
}

}  // namespace

Plan<protocol::DeleteTopicsResponse> PlanDeleteTopics(
    const MetadataImage& image, const PlanContext& context, std::int16_t version,
    const protocol::DeleteTopicsRequest& request) {
  Plan<protocol::DeleteTopicsResponse> plan;
  const std::vector<NamedTopic> topics = TopicsOf(request);
  if (!context.config.delete_topics) {
    for (const NamedTopic& named : topics) {
      Deleted& result = plan.response.responses.emplace_back();
      result.name = named.name;
      result.topic_id = named.id;
      Refuse(result, {version < kFirstVersionWithDisabledCode ? ErrorCode::kInvalidRequest
                                                              : ErrorCode::kTopicDeletionDisabled,
                      "delete.topic.enable is false."});
    }
    return plan;
  }
  for (DeletionAnswer& answer : LookAtAll(image, topics)) {
    if (request.timeout_ms <= 0 && answer.result.error_code != ToWire(ErrorCode::kInvalidRequest)) {
      // As Kafka does: nothing is tried.
      answer.topic = nullptr;
      answer.result.error_code = ToWire(ErrorCode::kRequestTimedOut);
      answer.result.error_message = std::nullopt;
    }
    std::optional<Refusal> refusal;
    if (answer.topic != nullptr) refusal = context.CheckQuota(answer.topic->partitions.size());
    if (refusal) {
      Refuse(answer.result, std::move(*refusal));
    } else if (answer.topic != nullptr) {
      protocol::RemoveTopicRecord record;
      record.topic_id = answer.topic->id;
      plan.records.emplace_back(record);
      PlanPurge(image, context, record.topic_id, plan.records);
      answer.result.name = answer.topic->name;
      answer.result.topic_id = answer.topic->id;
    }
    plan.response.responses.push_back(std::move(answer.result));
  }
  return plan;
}

}  // namespace gneiss::server
