// SPDX-License-Identifier: Apache-2.0

// Subscriptions by regular expression: when they are resolved, and what follows from it.

#include <algorithm>
#include <chrono>
#include <utility>

#include "server/coordinator/group/consumer/consumer_group.h"
#include "server/coordinator/group/protocol/topic_pattern.h"

namespace gneiss::server {
namespace {

// All expressions of a group are resolved together: not more often than this, and at least so
// often.
constexpr std::chrono::seconds kResolutionIntervalMin{10};
constexpr std::chrono::minutes kResolutionIntervalMax{10};

}  // namespace

std::optional<ConsumerGroup::Refusal> ConsumerGroup::CheckRegex(
    const ConsumerHeartbeatRequest& request) const {
  const std::string regex = request.topic_regex.value_or("");
  if (regex.empty() || regexes().contains(regex)) return std::nullopt;
  const Result<TopicPattern> pattern = TopicPattern::Parse(regex);
  if (pattern.has_value()) return std::nullopt;
  return Refusal{ErrorCode::kInvalidRegularExpression,
                 "SubscribedTopicRegex `" + regex +
                     "` is not a valid regular expression: " + pattern.error().detail + "."};
}

void ConsumerGroup::DropUnusedRegexes() {
  for (std::string& regex : members_.subscriptions().DropUnused()) {
    changes_.insert({Key::Kind::kRegex, std::move(regex)});
  }
}

void ConsumerGroup::MaybeResolve(const ConsumerGroupContext& context) {
  if (resolving_) return;
  const auto& used = members_.subscriptions().regexes();
  if (used.empty()) return;
  std::optional<TimestampMs> last;
  std::int64_t version = context.topics.version();
  for (const auto& [regex, resolved] : regexes()) {
    last = std::max(last.value_or(resolved.resolved_at), resolved.resolved_at);
    version = std::min(version, resolved.metadata_offset);
  }
  const std::chrono::milliseconds age(last ? context.now.wall_ms - *last : 0);
  if (last && age.count() >= 0 && age <= kResolutionIntervalMin) return;
  const bool must_resolve = used.size() != regexes().size() || version < context.topics.version() ||
                            age > kResolutionIntervalMax;
  if (!must_resolve) return;
  resolving_ = true;
  for (const auto& [regex, members] : used) resolve_.push_back(regex);
}

ConsumerGroupActions ConsumerGroup::Resolved(ResolvedRegexes resolved,
                                             const ConsumerGroupContext& context) {
  resolving_ = false;
  GroupSubscriptions& subscriptions = members_.subscriptions();
  bool has_changed = false;
  for (auto& [regex, topics] : resolved) {
    if (!subscriptions.regexes().contains(regex)) continue;
    const auto known = subscriptions.resolved().find(regex);
    const bool is_new = known == subscriptions.resolved().end();
    const bool stands_for_others =
        is_new ? !topics.topics.empty() : known->second.topics != topics.topics;
    has_changed |= stands_for_others;
    subscriptions.SetResolved(regex, std::move(topics));
    // When that was need not outlast a restart. In a cluster the metadata move on all the time, and
    // the names of all topics would be written every ten seconds.
    if (is_new || stands_for_others) changes_.insert({Key::Kind::kRegex, regex});
  }
  if (has_changed) BumpEpoch(context, "a subscribed pattern matches other topics");
  return TakeActions();
}

}  // namespace gneiss::server
