// SPDX-License-Identifier: Apache-2.0
#include "server/tools/producer/producer_config.h"

#include <algorithm>

#include "protocol/base/backoff.h"
#include "server/tools/client_settings.h"
#include "server/tools/connector.h"
#include "server/tools/text.h"

namespace gneiss::tools::producer {
namespace {

records::BatchOptions BatchOptionsOf(const ClientConfig& config) {
  using enum records::Codec;
  records::BatchOptions options;
  options.is_transactional = config.Find("transactional.id").has_value();
  const std::string name = LowerCase(config.String("compression.type"));
  for (const records::Codec codec : {kGzip, kSnappy, kLz4, kZstd}) {
    if (records::ToString(codec) != name) continue;
    options.codec = codec;
    if (codec != kSnappy) options.level = config.Int("compression." + name + ".level");
  }
  return options;
}

}  // namespace

ProducerConfig::ProducerConfig(const ClientConfig& config)
    : client_id(config.String("client.id")),
      transactional_id(config.Find("transactional.id")),
      acks(static_cast<std::int16_t>(std::stoi(config.String("acks")))),
      idempotent(config.Bool("enable.idempotence")),
      retries(config.Int("retries")),
      max_in_flight(static_cast<std::size_t>(config.Int("max.in.flight.requests.per.connection"))),
      batch_size(static_cast<std::size_t>(std::max(config.Int("batch.size"), 1))),
      max_request_size(static_cast<std::size_t>(config.Int("max.request.size"))),
      buffer_memory(static_cast<std::size_t>(config.Long("buffer.memory"))),
      linger(config.Millis("linger.ms")),
      max_block(config.Millis("max.block.ms")),
      request_timeout(config.Millis("request.timeout.ms")),
      delivery_timeout(config.Millis("delivery.timeout.ms")),
      retry_backoff(config.Millis("retry.backoff.ms")),
      retry_backoff_max(config.Millis("retry.backoff.max.ms")),
      metadata_max_age(config.Millis("metadata.max.age.ms")),
      batch_options(BatchOptionsOf(config)) {
  const Milliseconds one_attempt = std::min(linger + request_timeout, Milliseconds(INT32_MAX));
  if (delivery_timeout < one_attempt && config.IsGiven("delivery.timeout.ms")) {
    throw ClientConstructionFailure(
        ClientKind::kProducer, InvalidClientConfig("delivery.timeout.ms should be equal to or "
                                                   "larger than linger.ms + request.timeout.ms"));
  }
  delivery_timeout = std::max(delivery_timeout, one_attempt);
  if (!config.List("interceptor.classes").empty()) {
    Warn("interceptor.classes is ignored: Java classes need a JVM");
  }
}

Milliseconds ProducerConfig::Backoff(std::int64_t failures) const {
  return gneiss::Backoff(retry_backoff, retry_backoff_max)
      .After(std::max<std::int64_t>(failures, 1));
}

void ProducerConfig::Warn(const std::string& message) const {
  Log(LogLevel::kWarn, "[Producer clientId=" + client_id + "] " + message,
      "org.apache.kafka.clients.NetworkClient");
}

}  // namespace gneiss::tools::producer
