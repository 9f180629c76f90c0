// SPDX-License-Identifier: Apache-2.0
#include "server/coordinator/group/assignor/subscriptions.h"

#include <algorithm>
#include <utility>

namespace gneiss::server {
namespace {

// All who read one of these lists.
std::vector<std::size_t> PlacesOf(const std::vector<const void*>& lists,
                                  const std::map<const void*, std::vector<std::size_t>>& readers) {
  std::vector<std::size_t> places;
  for (const void* list : lists) {
    const std::vector<std::size_t>& some = readers.at(list);
    places.insert(places.end(), some.begin(), some.end());
  }
  std::ranges::sort(places);
  return places;
}

}  // namespace

bool SubscribedTopic::HasSubscriber(std::size_t member) const {
  return std::ranges::binary_search(subscribers, member);
}

std::size_t FindTopic(std::span<const SubscribedTopic> topics, const Uuid& id) {
  const auto it = std::ranges::lower_bound(topics, id, {}, &SubscribedTopic::id);
  if (it == topics.end() || it->id != id) return topics.size();
  return static_cast<std::size_t>(it - topics.begin());
}

Result<std::vector<SubscribedTopic>> SubscribedTopics(
    std::span<const MemberSpec* const> members,
    const std::map<Uuid, std::int32_t>& partition_counts) {
  // Mostly all members share one list: so lists are gone through, not members.
  std::map<const void*, std::vector<std::size_t>> readers;  // of each list
  std::map<Uuid, std::vector<const void*>> lists;           // that name a topic
  for (std::size_t place = 0; place < members.size(); ++place) {
    const SharedList<Uuid>& topics = members[place]->topics;
    std::vector<std::size_t>& places = readers[topics.address()];
    places.push_back(place);
    if (places.size() > 1) continue;
    for (const Uuid& id : topics) lists[id].push_back(topics.address());
  }
  std::map<std::vector<const void*>, SharedList<std::size_t>> subscribers;
  std::vector<SubscribedTopic> result;
  result.reserve(lists.size());
  for (const auto& [id, names] : lists) {
    const auto count = partition_counts.find(id);
    if (count == partition_counts.end()) {
      return Fail(Errc::kInvalidArgument,
                  "a member subscribes to topic id " + id.ToString() + ", which does not exist");
    }
    SharedList<std::size_t>& places = subscribers[names];
    if (places.empty()) places = PlacesOf(names, readers);
    result.push_back({.id = id, .partition_count = count->second, .subscribers = places});
  }
  return result;
}

GroupAssignment ByMemberId(std::span<const MemberSpec* const> members,
                           std::vector<PartitionsByTopic> assigned) {
  GroupAssignment result;
  for (std::size_t place = 0; place < members.size(); ++place) {
    result.emplace(members[place]->member_id, std::move(assigned[place]));
  }
  return result;
}

}  // namespace gneiss::server
