// SPDX-License-Identifier: Apache-2.0
#include "server/handlers/offset_fetch.h"

#include <algorithm>
#include <cstdint>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <utility>
#include <vector>

#include "server/base/error_mapping.h"
#include "server/base/limits.h"
#include "server/coordinator/group/group_coordinator.h"
#include "server/handlers/common/answer_bound.h"
#include "server/handlers/common/linked_creation.h"
#include "server/handlers/common/loop_share.h"
#include "server/handlers/offset_fetch_upstream.h"
#include "server/metadata/metadata_source.h"
#include "server/net/dispatch/access_of.h"
#include "server/net/dispatch/broker.h"

namespace gneiss::server {

namespace asio = boost::asio;

namespace {

using protocol::OffsetFetchRequest;
using protocol::OffsetFetchResponse;
using AskedGroup = OffsetFetchRequest::OffsetFetchRequestGroup;
using AskedTopic = OffsetFetchRequest::OffsetFetchRequestTopics;
using AnsweredGroup = OffsetFetchResponse::OffsetFetchResponseGroup;
using AnsweredTopic = OffsetFetchResponse::OffsetFetchResponseTopics;
using AnsweredPartition = OffsetFetchResponse::OffsetFetchResponsePartitions;

AnsweredPartition NoOffset(std::int32_t partition, ErrorCode error = ErrorCode::kNone) {
  AnsweredPartition none;
  none.partition_index = partition;
  none.committed_offset = -1;
  none.error_code = ToWire(error);
  return none;
}

AnsweredPartition ToAnswer(PartitionId partition, CommittedOffset offset) {
  AnsweredPartition answer;
  answer.partition_index = partition.value();
  answer.committed_offset = offset.offset.value();
  answer.committed_leader_epoch = offset.leader_epoch.value();
  answer.metadata = std::move(offset.metadata);
  return answer;
}

// An offset belongs to the topic that had the name when it was committed.
bool BelongsTo(const CommittedOffset& offset, const TopicImage* topic) {
  return topic == nullptr || offset.topic_id.IsZero() || offset.topic_id == topic->id;
}

// GroupOffsetQuery answers what a request asks about one group.
class GroupOffsetQuery {
 public:
  GroupOffsetQuery(RequestContext& ctx, const MetadataImage& image, bool wants_stable,
                   UpstreamOverlay& upstream)
      : groups_(ctx.broker().groups()),
        upstream_(upstream),
        image_(image),
        wants_stable_(wants_stable),
        by_id_(ctx.version() >= 10),
        access_(AccessOf(ctx)),
        share_(ctx),
        bound_(ctx) {}

  AnsweredGroup Ask(const AskedGroup& asked) {
    AnsweredGroup answer;
    if (!bound_.AddGroup()) return answer;
    answer.group_id = asked.group_id;
    if (!access_.MayGroup(AclOperation::kDescribe, asked.group_id)) {
      answer.error_code = ToWire(ErrorCode::kGroupAuthorizationFailed);
      return answer;
    }
    if (asked.topics) {
      AskForTopics(asked, *asked.topics, answer);
    } else {
      AskForAll(asked, answer);
    }
    return answer;
  }

  // The answer will not be sent.
  bool is_too_large() const { return bound_.is_exceeded() || share_.is_used_up(); }

 private:
  OffsetReader ReaderOf(const AskedGroup& asked) const {
    return {.member_id = asked.member_id,
            .member_epoch = asked.member_epoch,
            .wants_stable = wants_stable_};
  }

  bool MayDescribe(const std::string& topic) const {
    return access_.MayTopic(AclOperation::kDescribe, topic);
  }

  void AskForTopics(const AskedGroup& group, const std::vector<AskedTopic>& topics,
                    AnsweredGroup& answer) {
    for (const AskedTopic& asked : topics) {
      if (!bound_.AddTopic(asked.partition_indexes.size())) return;
      const std::shared_ptr<const TopicImage> topic =
          by_id_ ? image_.FindTopic(asked.topic_id) : image_.FindTopic(asked.name);
      AnsweredTopic& answered = answer.topics.emplace_back();
      answered.name = asked.name;
      answered.topic_id = asked.topic_id;
      if (by_id_ && topic == nullptr) {
        for (const std::int32_t partition : asked.partition_indexes) {
          answered.partitions.push_back(NoOffset(partition, ErrorCode::kUnknownTopicId));
        }
        continue;
      }
      if (!MayDescribe(topic != nullptr ? topic->name : asked.name)) {
        for (const std::int32_t partition : asked.partition_indexes) {
          answered.partitions.push_back(NoOffset(partition, ErrorCode::kTopicAuthorizationFailed));
        }
        continue;
      }
      const ErrorCode error = AskForTopic(group, asked, topic.get(), answered);
      if (error == ErrorCode::kNone) continue;
      answer.error_code = ToWire(error);
      answer.topics.clear();
      return;
    }
    if (!topics.empty()) return;
    answer.error_code = ToWire(groups_.FetchOffsets(group.group_id, {}, ReaderOf(group)).error);
  }

  ErrorCode AskForTopic(const AskedGroup& group, const AskedTopic& asked, const TopicImage* topic,
                        AnsweredTopic& answered) {
    std::span<const std::int32_t> rest = asked.partition_indexes;
    answered.partitions.reserve(rest.size());
    do {
      const auto some = rest.first(std::min(rest.size(), limits::kOffsetsPerLookup));
      rest = rest.subspan(some.size());
      std::vector<TopicPartition> wanted;
      wanted.reserve(some.size());
      for (const std::int32_t partition : some) {
        wanted.push_back({topic != nullptr ? topic->name : asked.name, PartitionId(partition)});
      }
      FetchedOffsets fetched = groups_.FetchOffsets(group.group_id, wanted, ReaderOf(group));
      upstream_.ApplyToTopic(group.group_id, fetched);
      if (fetched.error != ErrorCode::kNone) return fetched.error;
      for (FetchedOffset& one : fetched.offsets) {
        if (one.is_unstable) {
          answered.partitions.push_back(
              NoOffset(one.tp.partition.value(), ErrorCode::kUnstableOffsetCommit));
          continue;
        }
        const bool is_found = one.offset && BelongsTo(*one.offset, topic);
        if (is_found && !bound_.Add(one.offset->metadata.size())) return ErrorCode::kNone;
        answered.partitions.push_back(is_found ? ToAnswer(one.tp.partition, std::move(*one.offset))
                                               : NoOffset(one.tp.partition.value()));
      }
    } while (!rest.empty());
    return ErrorCode::kNone;
  }

  void AskForAll(const AskedGroup& group, AnsweredGroup& answer) {
    if (!share_.Take(groups_.CountOffsets(group.group_id))) return;
    FetchedOffsets fetched = groups_.FetchAllOffsets(group.group_id, ReaderOf(group));
    upstream_.ApplyToAll(group.group_id, fetched);
    answer.error_code = ToWire(fetched.error);
    std::string name;                             // of the topic that answer.topics.back() is about
    for (FetchedOffset& one : fetched.offsets) {  // by topic
      if (!access_.AllowsTopic(AclOperation::kDescribe, one.tp.topic)) continue;
      const std::shared_ptr<const TopicImage> topic = image_.FindTopic(one.tp.topic);
      if (!BelongsTo(*one.offset, topic.get()) || (by_id_ && topic == nullptr)) continue;
      if (!bound_.Add(AnswerBound::kElementBytes + one.offset->metadata.size())) return;
      if (answer.topics.empty() || name != one.tp.topic) {
        name = one.tp.topic;
        AnsweredTopic& answered = answer.topics.emplace_back();
        answered.name = name;
        if (topic != nullptr) answered.topic_id = topic->id;
      }
      answer.topics.back().partitions.push_back(
          one.is_unstable ? NoOffset(one.tp.partition.value(), ErrorCode::kUnstableOffsetCommit)
                          : ToAnswer(one.tp.partition, std::move(*one.offset)));
    }
  }

  const GroupCoordinator& groups_;
  UpstreamOverlay& upstream_;
  const MetadataImage& image_;
  const bool wants_stable_;
  const bool by_id_;
  const Access access_;
  LoopShare share_;
  AnswerBound bound_;
};

// Versions below 8 ask about one group, in fields of their own.
AskedGroup TakeOnlyGroup(OffsetFetchRequest& request) {
  AskedGroup group;
  group.group_id = std::move(request.group_id);
  if (!request.topics) {
    group.topics = std::nullopt;
    return group;
  }
  for (auto& topic : *request.topics) {
    AskedTopic& asked = group.topics->emplace_back();
    asked.name = std::move(topic.name);
    asked.partition_indexes = std::move(topic.partition_indexes);
  }
  return group;
}

OffsetFetchResponse OnlyAnswer(AnsweredGroup group, const AskedGroup& asked, std::int16_t version) {
  OffsetFetchResponse response;
  // Version 1 has no field for an error of the group: its partitions carry it.
  if (version >= 2) {
    response.error_code = group.error_code;
  } else if (group.error_code != 0) {
    for (const AskedTopic& topic : *asked.topics) {
      AnsweredTopic& failed = group.topics.emplace_back();
      failed.name = topic.name;
      for (const std::int32_t partition : topic.partition_indexes) {
        failed.partitions.push_back(NoOffset(partition));
        failed.partitions.back().error_code = group.error_code;
      }
    }
  }
  for (AnsweredTopic& topic : group.topics) {
    auto& answered = response.topics.emplace_back();
    answered.name = std::move(topic.name);
    answered.partitions.reserve(topic.partitions.size());
    for (AnsweredPartition& partition : topic.partitions) {
      answered.partitions.push_back({.partition_index = partition.partition_index,
                                     .committed_offset = partition.committed_offset,
                                     .committed_leader_epoch = partition.committed_leader_epoch,
                                     .metadata = std::move(partition.metadata),
                                     .error_code = partition.error_code});
    }
  }
  return response;
}

OffsetFetchResponse FetchGroups(RequestContext& ctx, const OffsetFetchRequest& request,
                                const MetadataImage& image, UpstreamOverlay& upstream) {
  GroupOffsetQuery query(ctx, image, request.require_stable, upstream);
  if (ctx.version() < 8)
    return OnlyAnswer(query.Ask(request.groups[0]), request.groups[0], ctx.version());
  OffsetFetchResponse response;
  for (const AskedGroup& asked : request.groups) {
    response.groups.push_back(query.Ask(asked));
    if (query.is_too_large()) break;
  }
  return response;
}

TopicLookup MissingCopiesOf(const RequestContext& ctx, const OffsetFetchRequest& request) {
  TopicLookup lookup;
  for (const AskedGroup& group : request.groups) {
    if (!group.topics) continue;
    for (const AskedTopic& topic : *group.topics) AddIfMissingCopy(ctx, topic.name, lookup);
  }
  return lookup;
}

}  // namespace

asio::awaitable<OffsetFetchHandler::Response> OffsetFetchHandler::Handle(RequestContext& ctx,
                                                                         Request request) {
  if (ctx.version() < 8) request.groups.push_back(TakeOnlyGroup(request));
  TopicErrors missing;
  if (LooksUpstream(ctx)) missing = co_await LookUpUpstream(ctx, MissingCopiesOf(ctx, request));
  const MetadataImagePtr image = ctx.broker().metadata().image();
  UpstreamOverlay upstream(ctx, *image, std::move(missing));
  Response response = FetchGroups(ctx, request, *image, upstream);
  if (!upstream.is_needed() || ctx.has_left_loop()) co_return response;
  response = {};
  co_await upstream.Fetch(request.require_stable ? PositionStability::kStable
                                                 : PositionStability::kAny);
  co_return FetchGroups(ctx, request, *image, upstream);
}

}  // namespace gneiss::server
