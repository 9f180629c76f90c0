// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <algorithm>
#include <cstdint>
#include <map>
#include <string>
#include <string_view>
#include <tuple>
#include <vector>
#include "protocol/base/ids.h"
#include "protocol/base/topic_entry.h"
#include "protocol/base/uuid.h"
#include "protocol/error_codes.h"
#include "server/net/client/calls/typed_call.h"

namespace gneiss::client {

// A reply has one result for each partition or topic of its call, in the same order, whatever the
// broker has sent. One that the response lacks has this error: retriable, and the outcome is
// unknown.
inline constexpr std::int16_t kNotInResponse = ToWire(protocol::ErrorCode::kNetworkException);

// The replica ids of Fetch and ListOffsets. Followers serve the second too, up to their log end.
inline constexpr std::int32_t kConsumerReplica = -1;
inline constexpr std::int32_t kDebuggingReplica = -2;

// The rest is for the calls themselves. Their partitions have a `tp` and perhaps a `topic_id`.

// A request goes by topic id only if every partition has one.
template <class Partition>
std::int16_t VersionMaxFor(const std::vector<Partition>& partitions, std::int16_t last_by_name) {
  return std::ranges::any_of(partitions, &Uuid::IsZero, &Partition::topic_id) ? last_by_name
                                                                              : kAnyVersion;
}

// So that a request names each topic once.
template <class Partition>
std::vector<const Partition*> SortedByTopic(const std::vector<Partition>& partitions) {
  std::vector<const Partition*> sorted;
  for (const Partition& partition : partitions) sorted.push_back(&partition);
  std::ranges::sort(sorted, {}, [](const Partition* one) -> auto& { return one->tp; });
  return sorted;
}

template <class Topic, class Partition>
Topic& TopicEntryFor(std::vector<Topic>& topics, const Partition& partition,
                     std::string Topic::* name = &Topic::name) {
  Topic& topic = EntryFor(topics, partition.tp.topic, name);
  if constexpr (requires { topic.topic_id; }) topic.topic_id = partition.topic_id;
  return topic;
}

// Moves the results out of a response's `topics`. The other arguments are the message's fields.
template <class Partition, class Topic, class Entry>
std::vector<Entry> InOrderOf(const std::vector<Partition>& partitions, std::vector<Topic>& topics,
                             std::vector<Entry> Topic::* entries,
                             std::string Topic::* name = &Topic::name,
                             std::int32_t Entry::* index = &Entry::partition_index) {
  using Key = std::tuple<std::int32_t, std::string_view, Uuid>;
  const bool is_by_id = !topics.empty() && (topics.front().*name).empty();
  const auto key_of = [is_by_id](const auto& owner, std::string_view topic, std::int32_t number) {
    Uuid id;
    if constexpr (requires { owner.topic_id; }) id = owner.topic_id;
    return is_by_id && !id.IsZero() ? Key(number, "", id) : Key(number, topic, Uuid());
  };
  std::vector<Entry> results(partitions.size());
  std::multimap<Key, Entry*> awaited;
  for (std::size_t i = 0; i < partitions.size(); ++i) {
    const TopicPartition& tp = partitions[i].tp;
    results[i].*index = tp.partition.value();
    results[i].error_code = kNotInResponse;
    awaited.emplace(key_of(partitions[i], tp.topic, tp.partition.value()), &results[i]);
  }
  for (Topic& topic : topics) {
    for (Entry& entry : topic.*entries) {
      if (const auto found = awaited.extract(key_of(topic, topic.*name, entry.*index)))
        *found.mapped() = std::move(entry);
    }
  }
  return results;
}

}  // namespace gneiss::client
