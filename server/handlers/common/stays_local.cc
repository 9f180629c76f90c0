// SPDX-License-Identifier: Apache-2.0
#include "server/handlers/common/stays_local.h"

#include <set>

#include <glog/logging.h>

#include "server/base/text.h"
#include "server/metadata/metadata_source.h"
#include "server/net/dispatch/broker.h"
#include "server/upstream/client/upstream_client.h"
#include "server/upstream/upstream.h"

namespace gneiss::server {
namespace {

constexpr char kProxyAdvice[] = "; to reach upstream, connect to it directly or use gneiss --proxy";

std::string_view LocalEffectOf(ApiKey api) {
  using enum protocol::ApiKey;
  if (api == kJoinGroup || api == kConsumerGroupHeartbeat || api == kShareGroupHeartbeat ||
      api == kStreamsGroupHeartbeat) {
    return "a group with members here and upstream gets each record twice";
  }
  if (api == kOffsetCommit || api == kTxnOffsetCommit) {
    return "upstream does not get the group's offsets, and later commits there are ignored";
  }
  if (api == kInitProducerId)
    return "a producer with the same transactional id upstream is not fenced";
  if (api == kDescribeConfigs) return "configs that are not copied show local values and defaults";
  if (api == kSaslHandshake || api == kSaslAuthenticate)
    return "a client's credentials for upstream are not valid here";
  return "it neither shows nor changes upstream's state";
}

std::string TopicEffectOf(ApiKey api, const TopicLink& link) {
  if (api == ApiKey::kDeleteTopics) return "DeleteTopics never deletes upstream's topic";
  if (api == ApiKey::kCreatePartitions) return "CreatePartitions adds only local partitions";
  if (api == ApiKey::kDeleteRecords) {
    return link.IsCopy() ? "DeleteRecords is refused on a cache or mirror"
                         : "DeleteRecords deletes only local records";
  }
  return link.IsCopy() ? "AlterConfigs changes only the copy, and upstream's retention, cleanup "
                         "policy, size limit and timestamp type replace local ones"
                       : "AlterConfigs changes only the local topic";
}

void WarnOfTopic(const RequestContext& ctx, const std::string& topic, const std::string& effect) {
  const std::string text = effect + kProxyAdvice + " topic=" + topic;
  ctx.broker().upstream()->client().problems().Warn(text, text);
}

}  // namespace

bool HasUpstream(const RequestContext& ctx) {
  const Broker* const broker = ctx.server().AsBroker();
  return broker != nullptr && broker->upstream() != nullptr;
}

void WarnOfLocalRequest(const RequestContext& ctx, std::string_view request_name) {
  if (!HasUpstream(ctx)) return;
  // The console has no connection.
  if (ctx.connection_lifetime().expired() || ctx.client_id().starts_with("broker-")) return;
  if (!ctx.broker().upstream()->client().problems().IsFirstUseOf(ctx.api_key())) return;
  request_name.remove_suffix(std::string_view("Request").size());
  LOG(WARNING) << "upstream: " << request_name << " is local: " << LocalEffectOf(ctx.api_key())
               << kProxyAdvice << " client_id=" << Quotable(ctx.client_id());
}

void WarnOfLocalTopicChange(const RequestContext& ctx, const std::string& topic) {
  if (!HasUpstream(ctx)) return;
  const TopicLink link = ReadTopicLink(*ctx.server().metadata().image(), topic);
  if (link.IsLinked()) WarnOfTopic(ctx, topic, TopicEffectOf(ctx.api_key(), link));
}

void WarnOfStreamsState(const RequestContext& ctx, const std::string& topic, const Uuid& topic_id) {
  constexpr std::size_t kRememberedMax = 10'000;
  const bool is_changelog = topic.ends_with("-changelog");
  if (!is_changelog && !topic.ends_with("-repartition")) return;
  thread_local std::set<Uuid> warned;  // saves each batch the text and the lock
  if (warned.size() > kRememberedMax) warned.clear();
  if (!warned.insert(topic_id).second) return;
  if (is_changelog) {
    WarnOfTopic(ctx, topic,
                "Kafka Streams keeps its state upstream and its offsets here, so it counts records "
                "twice if it moves to upstream or this data directory is replaced");
  } else {
    WarnOfTopic(ctx, topic,
                "Kafka Streams cannot purge its repartition topic, which grows upstream");
  }
}

void WarnOfRefusedTransaction(const RequestContext& ctx, const std::string& topic) {
  WarnOfTopic(ctx, topic, "transactions are refused on a cache or mirror, with INVALID_RECORD");
}

}  // namespace gneiss::server
