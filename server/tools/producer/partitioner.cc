// SPDX-License-Identifier: Apache-2.0
#include "server/tools/producer/partitioner.h"

#include <algorithm>
#include <vector>

#include "protocol/records/murmur2.h"
#include "server/tools/client_settings.h"
#include "server/tools/key_hashes.h"

namespace gneiss::tools::producer {
namespace {

Failure InvalidPartitioner(const std::string& key, const std::string& value,
                           const std::string& reason) {
  return InvalidClientConfig("Invalid value " + value + " for configuration " + key + ": " +
                             reason);
}

}  // namespace

Partitioner::Partitioner(const ClientConfig& config)
    : hash_(records::Murmur2),
      batch_size_(static_cast<std::size_t>(config.Int("batch.size"))),
      ignore_keys_(config.Bool("partitioner.ignore.keys")),
      adaptive_(config.Bool("partitioner.adaptive.partitioning.enable")) {
  const std::string package = "org.apache.kafka.clients.producer.";
  const std::optional<std::string> name = config.Find("partitioner.class");
  if (!name) {
    if (config.IsGiven("partitioner")) UseLibrdkafkaPartitioner(config.given().at("partitioner"));
  } else if (*name == package + "RoundRobinPartitioner") {
    round_robin_ = true;
  } else if (*name == package + "UniformStickyPartitioner") {  // this and the next: before Kafka 4
    ignore_keys_ = true;
  } else if (*name != package + "internals.DefaultPartitioner") {
    throw InvalidPartitioner("partitioner.class", *name, "Class " + *name + " could not be found.");
  }
}

void Partitioner::UseLibrdkafkaPartitioner(const std::string& name) {
  hash_null_keys_ = !name.ends_with("_random");
  const std::string hash = hash_null_keys_ ? name : name.substr(0, name.rfind('_'));
  if (name == "random") {
    ignore_keys_ = true;
  } else if (hash == "consistent") {
    hash_ = Crc32;
  } else if (hash == "fnv1a") {
    hash_ = Fnv1a;
  } else if (hash != "murmur2") {
    throw InvalidPartitioner("partitioner", name,
                             "use random, consistent[_random], murmur2[_random] or fnv1a[_random]");
  }
}

std::size_t Partitioner::Choose(std::optional<std::string_view> key,
                                const RecordAccumulator& topic) {
  if (round_robin_) return NextInTurn(topic);
  chose_sticky_ = ignore_keys_ || !(key || hash_null_keys_);
  return chose_sticky_ ? Sticky(topic) : hash_(key.value_or("")) % topic.partition_count();
}

std::size_t Partitioner::NextInTurn(const RecordAccumulator& topic) {
  const std::size_t count = topic.partition_count();
  for (std::size_t i = 0; i < count && topic.LeaderOf(turn_ % count) == kNoLeader; ++i) ++turn_;
  return turn_++ % count;
}

// Switches after batch.size bytes, or after up to twice as many to fill an open batch.
std::size_t Partitioner::Sticky(const RecordAccumulator& topic) {
  if (sticky_partition_ >= topic.partition_count() ||
      sticky_bytes_ >= batch_size_ * (topic.HasOpenBatch(sticky_partition_) ? 2 : 1)) {
    sticky_partition_ = PickRandom(topic);
    sticky_bytes_ = 0;
  }
  return sticky_partition_;
}

// Prefers partitions that have a leader, and among those the shorter queues.
std::size_t Partitioner::PickRandom(const RecordAccumulator& topic) {
  std::vector<std::size_t> available;
  std::size_t longest = 0;
  for (std::size_t i = 0; i < topic.partition_count(); ++i) {
    if (topic.LeaderOf(i) == kNoLeader) continue;
    available.push_back(i);
    longest = std::max(longest, topic.QueueSize(i));
  }
  if (available.empty()) return random_() % topic.partition_count();
  std::vector<double> weights;
  for (const std::size_t i : available) {
    weights.push_back(adaptive_ ? static_cast<double>(longest + 1 - topic.QueueSize(i)) : 1);
  }
  std::discrete_distribution<std::size_t> pick(weights.begin(), weights.end());
  return available[pick(random_)];
}

}  // namespace gneiss::tools::producer
