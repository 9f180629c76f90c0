// SPDX-License-Identifier: Apache-2.0
#include "server/cluster/controller/join_state.h"

#include <limits>
#include <optional>
#include <string_view>
#include <utility>

#include "server/base/text.h"

namespace gneiss::server {
namespace {

constexpr const char* kStateProperty = "join";
constexpr const char* kTopicsProperty = "join.topics";
constexpr const char* kLeftProperty = "join.left";

constexpr const char* kStep = "step";
constexpr const char* kCluster = "cluster";
constexpr const char* kNode = "node";
constexpr const char* kEpoch = "epoch";
constexpr const char* kProducers = "producers";

Result<std::string> Find(engine::MetadataLog& log, const char* name) {
  Result<std::string> found = log.GetProperty(name);
  if (!found && found.error().code == Errc::kNotFound) return std::string();
  return found;
}

std::unexpected<Error> DamagedState(const std::string& text) {
  return Fail(Errc::kCorrupt, "the join state in the data directory is damaged: " + Quotable(text));
}

bool TakeField(std::string_view name, std::string_view value, JoinState& state) {
  if (name == kCluster) {
    state.cluster_id = value;
    return true;
  }
  const std::int64_t number = ParseNumber<std::int64_t>(value).value_or(-1);
  if (number < 0) return false;
  if (name == kStep) {
    state.step = static_cast<JoinState::Step>(number);
    return number <= static_cast<std::int64_t>(JoinState::Step::kKeepImage);
  }
  if (name == kNode) {
    state.node = BrokerId(static_cast<std::int32_t>(number));
    return number <= std::numeric_limits<std::int32_t>::max();
  }
  if (name == kEpoch) state.broker_epoch = number;
  if (name == kProducers) state.producers_from = ProducerId(number);
  return name == kEpoch || name == kProducers;
}

}  // namespace

Result<JoinState> ReadJoinState(engine::MetadataLog& log) {
  JoinState state;
  GNEISS_ASSIGN_OR_RETURN(const std::string text, Find(log, kStateProperty));
  if (text.empty()) return state;
  const std::optional<Pairs> fields = SplitPairs(text);
  if (!fields) return DamagedState(text);
  for (const auto& [name, value] : *fields) {
    if (!TakeField(name, value, state)) return DamagedState(text);
  }
  GNEISS_ASSIGN_OR_RETURN(const std::string topics, Find(log, kTopicsProperty));
  const std::optional<Pairs> ids = SplitPairs(topics);
  if (!ids) return DamagedState(topics);
  for (const auto& [before, after] : *ids) {
    const Result<Uuid> from = Uuid::Parse(before), to = Uuid::Parse(after);
    if (!from || !to) return DamagedState(topics);
    state.topics.emplace(*from, *to);
  }
  return state;
}

std::map<std::string, std::string> PropertiesOf(const JoinState& state) {
  if (state.step == JoinState::Step::kNone) return {{kStateProperty, ""}, {kTopicsProperty, ""}};
  std::string text = std::string(kStep) + ":" + std::to_string(static_cast<int>(state.step)) + "," +
                     kCluster + ":" + state.cluster_id + "," + kNode + ":" +
                     std::to_string(state.node.value());
  if (state.broker_epoch >= 0) {
    text += std::string(",") + kEpoch + ":" + std::to_string(state.broker_epoch);
  }
  text += std::string(",") + kProducers + ":" + std::to_string(state.producers_from.value());
  std::string topics;
  for (const auto& [before, after] : state.topics) {
    topics += (topics.empty() ? "" : ",") + before.ToString() + ":" + after.ToString();
  }
  return {{kStateProperty, text}, {kTopicsProperty, topics}};
}

// The topics first: what the state says of them must be there.
Status WriteJoinState(engine::MetadataLog& log, const JoinState& state) {
  const std::map<std::string, std::string> properties = PropertiesOf(state);
  GNEISS_RETURN_IF_ERROR(log.SetProperty(kTopicsProperty, properties.at(kTopicsProperty)));
  return log.SetProperty(kStateProperty, properties.at(kStateProperty));
}

std::set<Uuid> TopicsLeftBehind(engine::MetadataLog& log) {
  std::set<Uuid> topics;
  const std::string text = Find(log, kLeftProperty).value_or("");
  for (const std::string_view one : SplitList(text)) {
    if (const Result<Uuid> id = Uuid::Parse(one)) topics.insert(*id);
  }
  return topics;
}

Status NoteTopicsLeftBehind(engine::MetadataLog& log, const std::set<Uuid>& topics) {
  std::string text;
  for (const Uuid& topic : topics) text += (text.empty() ? "" : ",") + topic.ToString();
  return log.SetProperty(kLeftProperty, text);
}

}  // namespace gneiss::server
