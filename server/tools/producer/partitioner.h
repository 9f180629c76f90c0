// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <random>
#include <string_view>

#include "server/tools/client_config.h"
#include "server/tools/producer/record_accumulator.h"

namespace gneiss::tools::producer {

// Partitioner is Kafka's built-in partitioner (murmur2 for keys, sticky without: KIP-794), its
// RoundRobinPartitioner, or one that librdkafka's `partitioner` property names. Threads: one.
class Partitioner {
 public:
  explicit Partitioner(const ClientConfig& config);  // throws Failure

  // REQUIRES: the topic has partitions.
  std::size_t Choose(std::optional<std::string_view> key, const RecordAccumulator& topic);
  // The size of the record that Choose was last called for.
  void OnAppended(std::size_t bytes) { sticky_bytes_ += chose_sticky_ ? bytes : 0; }

 private:
  void UseLibrdkafkaPartitioner(const std::string& name);
  std::size_t NextInTurn(const RecordAccumulator& topic);
  std::size_t Sticky(const RecordAccumulator& topic);
  std::size_t PickRandom(const RecordAccumulator& topic);

  std::uint32_t (*hash_)(std::string_view);
  std::size_t batch_size_;
  bool ignore_keys_;
  bool adaptive_;
  bool round_robin_ = false;
  bool hash_null_keys_ = false;
  std::size_t turn_ = 0;
  std::size_t sticky_partition_ = SIZE_MAX;
  std::size_t sticky_bytes_ = 0;
  bool chose_sticky_ = false;
  std::mt19937 random_{std::random_device()()};
};

}  // namespace gneiss::tools::producer
