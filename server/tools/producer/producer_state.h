// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <algorithm>
#include <map>
#include <string>
#include <utility>

#include "protocol/base/mutex.h"
#include "protocol/base/worker.h"
#include "server/tools/connector.h"
#include "server/tools/producer/record_accumulator.h"

namespace gneiss::tools::producer {

inline constexpr std::int16_t kInitProducerIdVersionMax = 4;
inline constexpr Milliseconds kReconnectBackoffMin{50};

inline TimePoint Now() { return std::chrono::steady_clock::now(); }

// What the threads of one producer share.
struct ProducerState {
  ProducerState(const ClientConfig& client, std::string topic_name, Callback callback)
      : config(client),
        connector(client),
        topic(std::move(topic_name)),
        accumulator(config, topic, std::move(callback)) {}

  void RequestMetadata() REQUIRES(mutex) {
    metadata_stale = true;
    metadata_worker.Wake();
  }

  // Bounds each step of connecting and of fetching metadata, which closing has to wait for.
  Milliseconds ConnectTimeout() const {
    return std::clamp(config.request_timeout, Milliseconds(1'000), Milliseconds(30'000));
  }

  const ProducerConfig config;
  const Connector connector;
  const std::string topic;

  Mutex mutex;
  CondVar progress;  // metadata has arrived, or batches have completed
  RecordAccumulator accumulator GUARDED_BY(mutex);
  std::map<std::int32_t, ServerAddress> brokers GUARDED_BY(mutex);
  bool metadata_stale GUARDED_BY(mutex) = true;
  Worker metadata_worker{"metadata"};  // stopped when the producer closes
};

}  // namespace gneiss::tools::producer
