// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <unordered_map>
#include <vector>

#include "server/coordinator/group/consumer/regex_resolution.h"
#include "server/coordinator/group/protocol/group_topics.h"
#include "server/coordinator/group/records/consumer_group_records.h"

namespace gneiss::server {

// GroupSubscriptions is what the members of a consumer group read, all of them together. It is kept
// up to date by whoever comes, goes or changes, so that with thousands of members nobody has to ask
// them all: a call costs as much as the names that it adds or takes away.
// Threads: under the mutex of the group's shard.
class GroupSubscriptions {
 public:
  // Somebody reads `names` and what `regex` stands for ("": none). Returns the list to keep: who
  // reads the same shares one.
  TopicNames Add(const TopicNames& names, const std::string& regex);
  // REQUIRES: was added.
  void Remove(const TopicNames& names, const std::string& regex);

  // The regular expressions that members have, with how many have each.
  const std::map<std::string, std::size_t>& regexes() const { return regexes_; }
  // What is known of the topics that they stand for.
  const ResolvedRegexes& resolved() const { return resolved_; }
  void SetResolved(const std::string& regex, ResolvedRegex resolved);
  // Forgets those that nobody has any more, and returns them.
  std::vector<std::string> DropUnused();

  bool Contains(std::string_view topic) const { return topics_.contains(topic); }
  std::set<std::string, std::less<>> Topics() const;
  // Of the topics that exist, with their partitions; 0 without any. After a change of the metadata
  // all topics are looked up, else only new ones.
  std::int64_t MetadataHash(const GroupTopics& topics);

 private:
  struct Topic {
    std::size_t lists = 0;   // that name it
    std::uint64_t hash = 0;  // 0: does not exist, or has not been looked up
  };
  struct Hash {
    std::size_t operator()(const TopicNames& names) const;
  };

  template <class Names>
  void CountIn(const Names& names);
  template <class Names>
  void CountOut(const Names& names);
  void LookUp(const std::string& name, Topic& topic, const GroupTopics& topics);

  std::unordered_map<TopicNames, std::size_t, Hash> lists_;  // with how many members read each
  std::map<std::string, std::size_t> regexes_;
  ResolvedRegexes resolved_;
  std::map<std::string, Topic, std::less<>> topics_;
  std::uint64_t hash_ = 0;                      // the sum of the topics' hashes
  std::optional<std::int64_t> topics_version_;  // that it is of
  std::vector<std::string> new_topics_;         // that are not in it yet
};

}  // namespace gneiss::server
