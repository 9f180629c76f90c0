// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <chrono>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "protocol/base/backoff.h"

namespace gneiss::tools {

using Settings = std::map<std::string, std::string>;  // clients' properties, by Kafka's names

enum class ClientKind : std::uint8_t { kAdmin, kProducer, kConsumer };

// ClientConfig is Kafka's AdminClientConfig, ProducerConfig or ConsumerConfig: validated settings
// with their defaults. Variables of config providers are substituted and librdkafka's names are
// translated. Unknown keys are ignored. No key store is opened.
//
// Derived values are as in Java: acks=all reads as -1, enable.idempotence is false where acks or
// retries exclude it, and enable.auto.commit is false without a group.id.
// Threads: any.
class ClientConfig {
 public:
  // Throws Failure, usually a ConfigException that names the key.
  ClientConfig(ClientKind kind, const Settings& given);

  ClientKind kind() const { return kind_; }
  bool IsGiven(const std::string& key) const { return given_.contains(key); }
  const Settings& given() const { return given_; }  // substituted and translated

  // REQUIRES: the key is one of this kind of client, and of that type.
  std::optional<std::string> Find(const std::string& key) const;  // none: null
  std::string String(const std::string& key) const { return Find(key).value_or(""); }
  bool Bool(const std::string& key) const;
  std::int32_t Int(const std::string& key) const;
  std::int64_t Long(const std::string& key) const;
  std::vector<std::string> List(const std::string& key) const;
  // Clamped to 0 .. 2^31-1 ms, so that it can be added to a time point.
  std::chrono::milliseconds Millis(const std::string& key) const;
  Backoff RetryBackoff() const;  // from retry.backoff.ms to retry.backoff.max.ms

 private:
  void ApplyCommonRules();
  void ApplyProducerRules();
  void ApplyConsumerRules();

  ClientKind kind_;
  Settings given_;
  Settings values_;  // of every key that is not null
};

// The duration of auto.offset.reset=by_duration:PT1H; none for any other value.
std::optional<std::chrono::milliseconds> ResetDurationOf(const std::string& auto_offset_reset);

}  // namespace gneiss::tools
