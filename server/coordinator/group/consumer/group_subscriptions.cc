// SPDX-License-Identifier: Apache-2.0
#include "server/coordinator/group/consumer/group_subscriptions.h"

#include <utility>

namespace gneiss::server {
namespace {

// What it is of must not depend on the machine, since it is kept. The sum of all topics' hashes is
// the group's, so their bits have to be mixed well (FNV-1a, then the last steps of SplitMix64).
std::uint64_t HashOf(const GroupTopic& topic) {
  std::uint64_t hash = 0xcbf29ce484222325ULL;
  const auto add = [&hash](std::uint8_t byte) { hash = (hash ^ byte) * 0x100000001b3ULL; };
  for (const std::uint8_t byte : topic.id.bytes) add(byte);
  for (int shift = 0; shift < 32; shift += 8) {
    add(static_cast<std::uint8_t>(topic.partition_count >> shift));
  }
  hash = (hash ^ (hash >> 30)) * 0xbf58476d1ce4e5b9ULL;
  hash = (hash ^ (hash >> 27)) * 0x94d049bb133111ebULL;
  return hash ^ (hash >> 31);
}

}  // namespace

std::size_t GroupSubscriptions::Hash::operator()(const TopicNames& names) const {
  std::size_t hash = names.size();
  for (const std::string& name : names) hash = hash * 31 + std::hash<std::string>()(name);
  return hash;
}

TopicNames GroupSubscriptions::Add(const TopicNames& names, const std::string& regex) {
  if (!regex.empty()) ++regexes_[regex];
  if (names.empty()) return names;
  const auto [list, is_new] = lists_.try_emplace(names, 0);
  ++list->second;
  if (is_new) CountIn(names);
  return list->first;
}

void GroupSubscriptions::Remove(const TopicNames& names, const std::string& regex) {
  if (!regex.empty()) {
    const auto members = regexes_.find(regex);
    if (--members->second == 0) regexes_.erase(members);
  }
  if (names.empty()) return;
  const auto list = lists_.find(names);
  if (--list->second > 0) return;
  CountOut(names);
  lists_.erase(list);
}

void GroupSubscriptions::SetResolved(const std::string& regex, ResolvedRegex resolved) {
  ResolvedRegex& known = resolved_[regex];
  CountIn(resolved.topics);
  CountOut(known.topics);
  known = std::move(resolved);
}

std::vector<std::string> GroupSubscriptions::DropUnused() {
  std::vector<std::string> dropped;
  std::erase_if(resolved_, [&](const auto& regex) {
    if (regexes_.contains(regex.first)) return false;
    dropped.push_back(regex.first);
    CountOut(regex.second.topics);
    return true;
  });
  return dropped;
}

std::set<std::string, std::less<>> GroupSubscriptions::Topics() const {
  std::set<std::string, std::less<>> names;
  for (const auto& [name, topic] : topics_) names.insert(names.end(), name);
  return names;
}

std::int64_t GroupSubscriptions::MetadataHash(const GroupTopics& topics) {
  if (topics_version_ != topics.version()) {
    for (auto& [name, topic] : topics_) LookUp(name, topic, topics);
    topics_version_ = topics.version();
  } else {
    for (const std::string& name : new_topics_) {
      const auto topic = topics_.find(name);
      if (topic != topics_.end()) LookUp(name, topic->second, topics);
    }
  }
  new_topics_.clear();
  return static_cast<std::int64_t>(hash_);
}

void GroupSubscriptions::LookUp(const std::string& name, Topic& topic, const GroupTopics& topics) {
  const std::optional<GroupTopic> found = topics.Find(name);
  hash_ -= topic.hash;
  topic.hash = found ? HashOf(*found) : 0;
  hash_ += topic.hash;
}

template <class Names>
void GroupSubscriptions::CountIn(const Names& names) {
  for (const std::string& name : names) {
    if (++topics_[name].lists == 1) new_topics_.push_back(name);
  }
}

template <class Names>
void GroupSubscriptions::CountOut(const Names& names) {
  for (const std::string& name : names) {
    const auto topic = topics_.find(name);
    if (--topic->second.lists > 0) continue;
    hash_ -= topic->second.hash;
    topics_.erase(topic);
  }
}

}  // namespace gneiss::server
