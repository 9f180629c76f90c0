// SPDX-License-Identifier: Apache-2.0
#include "server/handlers/common/linked_creation.h"

#include <algorithm>
#include <chrono>
#include <iterator>
#include <memory>
#include <optional>
#include <utility>

#include "server/cluster/controller/link_configs.h"
#include "server/handlers/common/link_changes.h"
#include "server/handlers/common/upstream_lookup.h"
#include "server/net/dispatch/access_of.h"
#include "server/net/dispatch/broker.h"
#include "server/net/dispatch/request_wakeup.h"
#include "server/upstream/client/upstream_client.h"
#include "server/upstream/topics/linked_topics.h"
#include "server/upstream/unlinked_cache.h"
#include "server/upstream/upstream.h"

namespace gneiss::server {
namespace {

using protocol::CreateTopicsRequest;
using protocol::CreateTopicsResponse;

// Clients give a request 30 seconds.
constexpr std::chrono::seconds kUpstreamCreationWaitMax{25};

// Null: there is no upstream.
LinkedTopics* LinkedTopicsOf(const RequestContext& ctx) {
  const Broker* const broker = ctx.server().AsBroker();
  Upstream* const upstream = broker == nullptr ? nullptr : broker->upstream();
  return upstream == nullptr ? nullptr : &upstream->topics();
}

UpstreamMode ModeOfNewTopic(const RequestContext& ctx, const std::string& name) {
  const LinkedTopics* const topics = LinkedTopicsOf(ctx);
  return topics == nullptr ? UpstreamMode::kLocal : topics->ModeFor(name);
}

// The parts of a request, by where their topics are created.
struct CreationRoutes {
  CreateTopicsRequest local;
  CreateTopicsRequest opted_out;  // with gneiss.upstream=none
  CreateTopicsRequest upstream;
};

// A clone is made of the local logs, so each has to have been complete since the request came.
boost::asio::awaitable<Checked<void>> AwaitCloneSource(
    RequestContext& ctx, const CreateTopicsRequest::CreatableTopic& topic) {
  constexpr std::chrono::milliseconds kWaitMax{10'000}, kPoll{10};
  const auto source = std::ranges::find_if(
      topic.configs, [](const auto& config) { return config.name == kCloneSourceConfig; });
  std::vector<PartitionPtr> incomplete;
  for (std::int32_t index = 0; source != topic.configs.end() && ctx.server().AsBroker() != nullptr;
       ++index) {
    PartitionPtr copy =
        ctx.broker().partitions().Find(source->value.value_or(""), PartitionId(index));
    if (copy == nullptr || !copy->config->link.IsCopy()) break;
    if (LinkedTopicsOf(ctx) == nullptr && !IsUnlinkedCache(ctx.broker(), *copy)) break;
    incomplete.push_back(std::move(copy));
  }
  while (true) {
    std::erase_if(incomplete, [&ctx](const PartitionPtr& copy) {
      const CopyStatus status = RequestWholeCopy(ctx, *copy);
      return !status.is_behind && !status.is_partial &&
             (!status.is_denied || copy->config->link.IsMirror());
    });
    if (incomplete.empty()) co_return Checked<void>();
    if (ctx.closed() || Clock::System().Now() >= ctx.received_at() + kWaitMax) break;
    const auto pause = std::make_shared<RequestWakeup>();
    co_await pause->Wait(ctx, Clock::System().Now() + kPoll);
  }
  co_return Reject(ErrorCode::kReplicaNotAvailable,
                   "The source does not have all of upstream's records. Try again when it has "
                   "caught up, or mirror it if it is too large for a cache.");
}

Checked<CreateTopicsRequest*> ChooseRoute(const RequestContext& ctx,
                                          const CreateTopicsRequest::CreatableTopic& topic,
                                          CreationRoutes& routes) {
  bool opts_out = false;
  bool is_clone = false;
  for (const auto& config : topic.configs) {
    is_clone = is_clone || config.name == kCloneSourceConfig;
    if (!IsTopicLinkConfig(config.name)) continue;
    const auto mode =
        CheckLinkChange(ctx, UpstreamMode::kLocal, config.name, config.value.value_or(""));
    if (!mode) return std::unexpected(mode.error());
    opts_out = true;
  }
  if (opts_out) return &routes.opted_out;
  if (!IsNameOfCopy(ctx, topic.name)) return &routes.local;
  if (ctx.server().metadata().image()->FindTopic(topic.name) != nullptr) {
    const bool is_copy = ReadTopicLink(*ctx.server().metadata().image(), topic.name).IsCopy();
    return Reject(ErrorCode::kTopicAlreadyExists, "Topic '" + topic.name + "' already exists." +
                                                      (is_copy ? kExistsUpstreamHint : ""));
  }
  if (is_clone || !topic.assignments.empty()) {
    return Reject(ErrorCode::kPolicyViolation,
                  "A topic of this name is created upstream, so it cannot be a clone or have a "
                  "replica assignment. Add gneiss.upstream=none to create a local topic.");
  }
  if (!LooksUpstream(ctx)) {
    return Reject(ErrorCode::kPolicyViolation, "The two clusters are each other's upstream.");
  }
  return &routes.upstream;
}

boost::asio::awaitable<CreateTopicsResponse> CreateInUpstream(RequestContext& ctx,
                                                              CreateTopicsRequest request) {
  const auto wait = std::make_shared<RequestWakeup>();
  const auto response = std::make_shared<CreateTopicsResponse>();
  LinkedTopicsOf(ctx)->Create(request, [wait, response](CreateTopicsResponse created) {
    *response = std::move(created);
    wait->Notify();
  });
  if (co_await wait->Wait(ctx, Clock::System().Now() + kUpstreamCreationWaitMax))
    co_return std::move(*response);
  co_return UpstreamCreationTimedOut(request);
}

// Gives forwarded topics without a partition count upstream's, so that a key lands where direct
// producers put it. During an outage they get the local default.
boost::asio::awaitable<void> AdoptPartitionCounts(RequestContext& ctx,
                                                  CreateTopicsRequest& request) {
  constexpr std::chrono::seconds kWaitMax{5};
  const auto lacks_count = [&ctx](const CreateTopicsRequest::CreatableTopic& topic) {
    return topic.num_partitions == -1 && topic.assignments.empty() &&
           ModeOfNewTopic(ctx, topic.name) == UpstreamMode::kForward &&
           std::ranges::none_of(
               topic.configs, [](const auto& config) { return config.name == kCloneSourceConfig; });
  };
  TopicLookup lookup;
  lookup.always_waits = true;
  for (const auto& topic : request.topics) {
    if (lacks_count(topic)) lookup.names.insert(topic.name);
  }
  if (lookup.names.empty() || request.validate_only) co_return;
  const auto wait = std::make_shared<RequestWakeup>();
  LinkedTopicsOf(ctx)->LookUp(std::move(lookup), [wait](const TopicErrors&) { wait->Notify(); });
  co_await wait->Wait(ctx, Clock::System().Now() + kWaitMax);
  for (auto& topic : request.topics) {
    if (!lacks_count(topic)) continue;
    const client::TopicPtr found = ctx.broker().upstream()->client().FindTopic(topic.name);
    if (found != nullptr && !found->leaders.empty())
      topic.num_partitions = static_cast<std::int32_t>(found->leaders.size());
  }
}

void AppendCreated(CreateTopicsResponse part, CreateTopicsResponse& response) {
  std::ranges::move(part.topics, std::back_inserter(response.topics));
}

}  // namespace

bool IsNameOfCopy(const RequestContext& ctx, const std::string& name) {
  return TopicLink{.mode = ModeOfNewTopic(ctx, name)}.IsCopy();
}

bool LooksUpstream(const RequestContext& ctx) {
  const LinkedTopics* const topics = LinkedTopicsOf(ctx);
  return topics != nullptr && topics->LooksUpFor(ctx.client_id());
}

bool AddIfMissingCopy(const RequestContext& ctx, const std::string& name, TopicLookup& lookup) {
  return lookup.names.size() < kTopicLookupNamesMax &&
         ctx.server().metadata().image()->FindTopic(name) == nullptr && IsNameOfCopy(ctx, name) &&
         AccessOf(ctx).AllowsTopic(AclOperation::kDescribe, name) &&
         lookup.names.insert(name).second;
}

boost::asio::awaitable<TopicErrors> LookUpUpstream(RequestContext& ctx, TopicLookup lookup) {
  TopicErrors errors;
  if (!lookup.all && lookup.names.empty()) co_return errors;
  for (const std::string& name : lookup.names) errors[name] = ErrorCode::kLeaderNotAvailable;
  const auto wait = std::make_shared<RequestWakeup>();
  const auto answered = std::make_shared<TopicErrors>(errors);
  LinkedTopicsOf(ctx)->LookUp(std::move(lookup), [wait, answered](const TopicErrors& upstream) {
    for (auto& [name, error] : *answered) {
      if (const auto found = upstream.find(name); found != upstream.end()) error = found->second;
    }
    wait->Notify();
  });
  if (co_await wait->Wait(ctx, Clock::System().Now() + kTopicLookupWaitMax)) co_return *answered;
  co_return errors;
}

boost::asio::awaitable<CreateTopicsResponse> CreateLocalOrLinked(RequestContext& ctx,
                                                                 ControllerRequest who,
                                                                 CreateTopicsRequest request,
                                                                 TopicDefaults defaults) {
  Controller& controller = ctx.server().controller();
  if (IsFromBrokerToController(ctx)) {
    co_return co_await controller.Submit<protocol::CreateTopicsResponse>(std::move(who),
                                                                         std::move(request));
  }
  const LinkConfigs links(controller, ctx.server().metadata());
  auto topics = std::exchange(request.topics, {});
  CreationRoutes routes{.local = request, .opted_out = request, .upstream = request};
  CreateTopicsResponse refused;
  for (auto& topic : topics) {
    Checked<CreateTopicsRequest*> route = ChooseRoute(ctx, topic, routes);
    if (route) {
      const Checked<void> complete = co_await AwaitCloneSource(ctx, topic);
      if (!complete) route = std::unexpected(complete.error());
    }
    if (route && *route == &routes.local && links.HasStaleAliases(topic.name)) {
      const Checked<void> deleted = co_await links.DeleteAliases(topic.name);
      if (!deleted) route = std::unexpected(deleted.error());
    }
    if (route) {
      (*route)->topics.push_back(std::move(topic));
    } else {
      refused.topics.emplace_back().name = topic.name;
      server::Refuse(refused.topics.back(), route.error());
    }
  }
  co_await AdoptPartitionCounts(ctx, routes.local);
  for (auto& topic : routes.local.topics) {
    if (topic.num_partitions == -1) topic.num_partitions = defaults.num_partitions;
    if (topic.replication_factor == -1) topic.replication_factor = defaults.replication_factor;
  }
  CreateTopicsResponse response = co_await controller.Submit<protocol::CreateTopicsResponse>(
      std::move(who), std::move(routes.local));
  for (const auto& created : response.topics) {
    if (created.error_code != 0 || request.validate_only) continue;
    if (ModeOfNewTopic(ctx, created.name) != UpstreamMode::kForward) continue;
    // After a failure LinkedTopics sets it.
    if (!co_await links.SetMode(created.name, UpstreamMode::kForward)) break;
  }
  if (!routes.opted_out.topics.empty()) {
    AppendCreated(co_await links.CreateTopics(std::move(routes.opted_out)), response);
  }
  if (!routes.upstream.topics.empty()) {
    AppendCreated(co_await CreateInUpstream(ctx, std::move(routes.upstream)), response);
  }
  AppendCreated(std::move(refused), response);
  co_return response;
}

}  // namespace gneiss::server
