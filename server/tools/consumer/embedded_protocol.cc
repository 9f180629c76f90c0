// SPDX-License-Identifier: Apache-2.0
#include "server/tools/consumer/embedded_protocol.h"

#include <algorithm>

#include "protocol/base/big_endian.h"
#include "protocol/base/topic_entry.h"
#include "protocol/messages/data/consumer_protocol_assignment.h"
#include "protocol/messages/data/consumer_protocol_subscription.h"
#include "protocol/wire/codec.h"
#include "server/tools/failure.h"

namespace gneiss::tools::consumer {
namespace {

using protocol::ConsumerProtocolAssignment;
using protocol::ConsumerProtocolSubscription;
using OwnedTopic = ConsumerProtocolSubscription::TopicPartition;

template <class Int>
std::string BigEndianOf(Int number) {
  std::string bytes(sizeof number, '\0');
  StoreBigEndian(bytes.data(), number);
  return bytes;
}

template <class Message>
SharedBytes EncodeVersioned(const Message& message) {
  return SharedBytes::Own(BigEndianOf(Message::kMaxVersion) +
                          ValueOrThrow(wire::EncodeToString(message, Message::kMaxVersion)));
}

// Later versions only append fields.
template <class Message>
Message DecodeVersioned(const SharedBytes& bytes) {
  wire::Reader in(bytes);
  const std::int16_t version = in.ReadInt16();
  Result<Message> message = Message::Decode(in, std::min(version, Message::kMaxVersion));
  if (message) return std::move(*message);
  throw Failure("org.apache.kafka.common.protocol.types.SchemaException",
                "Malformed " + std::string(Message::kName));
}

template <class Entry>
std::vector<Entry> ToEntries(const PartitionSet& partitions) {
  std::vector<Entry> entries;
  for (const TopicPartition& partition : partitions) {
    EntryFor(entries, partition.topic, &Entry::topic)
        .partitions.push_back(partition.partition.value());
  }
  return entries;
}

template <class Entry>
PartitionSet FromEntries(const std::vector<Entry>& entries) {
  constexpr std::size_t kTopicLengthMax = 249;
  PartitionSet partitions;
  for (const Entry& entry : entries) {
    if (entry.topic.size() > kTopicLengthMax) continue;
    for (const std::int32_t index : entry.partitions)
      partitions.insert({entry.topic, PartitionId(index)});
  }
  return partitions;
}

// The sticky assignor's user data: the last assignment, and its generation.
std::string EncodeStickyData(const MemberSubscription& member) {
  const auto topics = ToEntries<OwnedTopic>(member.owned);
  std::string bytes = BigEndianOf(static_cast<std::int32_t>(topics.size()));
  for (const auto& [topic, indexes] : topics) {
    bytes += BigEndianOf(static_cast<std::int16_t>(topic.size())) + topic;
    bytes += BigEndianOf(static_cast<std::int32_t>(indexes.size()));
    for (const std::int32_t index : indexes) bytes += BigEndianOf(index);
  }
  return bytes + BigEndianOf(member.generation);
}

// Unreadable data only costs the stickiness.
void DecodeStickyData(const SharedBytes& bytes, MemberSubscription& member) {
  wire::Reader in(bytes);
  std::vector<OwnedTopic> topics;
  in.ReadArray(wire::Form::kClassic, 1, topics, [&](OwnedTopic& entry) {
    entry.topic = in.ReadString(wire::Form::kClassic);
    in.ReadArray(wire::Form::kClassic, sizeof(std::int32_t), entry.partitions,
                 [&](std::int32_t& index) { index = in.ReadInt32(); });
  });
  if (!in.ok()) return;
  member.owned = FromEntries(topics);
  if (in.remaining() >= sizeof member.generation) member.generation = in.ReadInt32();
}

}  // namespace

SharedBytes EncodeSubscription(std::string_view assignor, const MemberSubscription& member) {
  ConsumerProtocolSubscription message;
  message.topics = {member.topics.begin(), member.topics.end()};
  message.generation_id = member.generation;
  if (!member.rack.empty()) message.rack_id = member.rack;
  if (assignor == kStickyAssignor && member.generation >= 0) {
    message.user_data = SharedBytes::Own(EncodeStickyData(member));
  } else if (assignor == kCooperativeStickyAssignor) {
    message.user_data = SharedBytes::Own(BigEndianOf(member.generation));
    message.owned_partitions = ToEntries<OwnedTopic>(member.owned);
  }
  return EncodeVersioned(message);
}

MemberSubscription DecodeSubscription(std::string_view assignor, const SharedBytes& bytes) {
  const auto message = DecodeVersioned<ConsumerProtocolSubscription>(bytes);
  MemberSubscription member;
  member.topics = {message.topics.begin(), message.topics.end()};
  member.owned = FromEntries(message.owned_partitions);
  member.generation = message.generation_id;
  if (assignor == kStickyAssignor && message.user_data)
    DecodeStickyData(*message.user_data, member);
  return member;
}

SharedBytes EncodeAssignment(const PartitionSet& partitions) {
  ConsumerProtocolAssignment message;
  message.assigned_partitions = ToEntries<ConsumerProtocolAssignment::TopicPartition>(partitions);
  return EncodeVersioned(message);
}

PartitionSet DecodeAssignment(const SharedBytes& bytes) {
  if (bytes.empty()) return {};
  return FromEntries(DecodeVersioned<ConsumerProtocolAssignment>(bytes).assigned_partitions);
}

}  // namespace gneiss::tools::consumer
