// SPDX-License-Identifier: Apache-2.0
#include "server/broker/part_options.h"

#include <sys/socket.h>

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <optional>
#include <utility>

#include "engine/stores/descriptors.h"
#include "protocol/base/process_limits.h"
#include "server/config/coordinator_keys.h"
#include "server/config/disk_keys.h"
#include "server/config/properties.h"
#include "server/net/listening_sockets.h"

namespace gneiss::server {
namespace {

// Each other broker has a connection for calls, and as many as num.replica.fetchers to copy by.
constexpr std::int32_t kPeerPlaces = 64;

// Timers cannot reach further; nobody will see the difference.
constexpr std::chrono::milliseconds kIdleMax = std::chrono::hours(24 * 365);

// Kafka's defaults for these would switch off the kernel's own tuning, which is better: they count
// only when somebody asked for them.
std::optional<int> IfGiven(const BrokerConfig& config, const char* key, std::int32_t value) {
  return config.static_values.contains(key) && value > 0 ? std::optional<int>(value) : std::nullopt;
}

std::optional<Endpoint> AdvertisedFor(const BrokerConfig& config, const ListenerConfig& listener) {
  for (const ListenerConfig& advertised : config.advertised_listeners) {
    if (advertised.name == listener.name) return Endpoint{advertised.host, advertised.port};
  }
  return std::nullopt;
}

// The part of a key map that may be used when it is filled up to `load`, which is
// log.cleaner.io.buffer.load.factor. The engine fills nine tenths of what it is given, which is
// Kafka's default; beyond that searches grow long.
std::size_t KeyMapBytesAt(std::size_t bytes, double load) {
  return static_cast<std::size_t>(static_cast<double>(bytes) *
                                  std::clamp(load / kUsualLoad, 0.0, 1.0));
}

}  // namespace

MemoryPlan PlanOf(const BrokerConfig& config) {
  return PlanMemory(config.memory_max_bytes ? static_cast<std::size_t>(*config.memory_max_bytes)
                                            : DefaultMemory());
}

std::size_t RequestMemory(const BrokerConfig& config, const MemoryPlan& plan) {
  const auto one_request = static_cast<std::size_t>(config.socket_request_max_bytes);
  const std::size_t wanted = config.queued_max_request_bytes > 0
                                 ? static_cast<std::size_t>(config.queued_max_request_bytes)
                                 : plan.requests;
  return std::max(wanted, one_request);  // or the largest request would never fit
}

ConnectionLimits LimitsOf(const BrokerConfig& config) {
  ConnectionLimits limits;
  limits.request_bytes_max = static_cast<std::size_t>(config.socket_request_max_bytes);
  limits.idle_max = std::min(config.connections_max_idle, kIdleMax);
  return limits;
}

std::size_t EventLoops(const BrokerConfig& config, int wanted) {
  if (wanted > 0) return static_cast<std::size_t>(wanted);
  std::size_t loops = std::max(std::min<std::size_t>(UsableCores(), 4), UsableCores() / 2);
  Properties(config.static_values).Read("num.network.threads", loops);
  // Each takes five file descriptors.
  const auto affordable = static_cast<std::size_t>(engine::DescriptorLimit()) / 128;
  return std::min(
      {loops, std::max<std::size_t>(affordable, 4), AffordableThreads(), limits::kEventLoopsMax});
}

ConnectionQuotas QuotasOf(const BrokerConfig& config) {
  const int descriptors = engine::ShareDescriptors(engine::DescriptorLimit()).of_clients;
  PeerPlaces peers;
  if (config.quorum && config.listeners.size() > 1) {  // else clients use the same one
    peers = {.listener = config.inter_broker_listener,
             .beyond_total = std::min(kPeerPlaces, descriptors / 4)};
  }
  return {.total = std::min(config.max_connections, descriptors - peers.beyond_total),
          .per_ip = config.max_connections_per_ip,
          .per_ip_overrides = config.max_connections_per_ip_overrides,
          .accepts_per_second = config.max_connection_creation_rate,
          .per_listener = config.listener_limits,
          .peers = std::move(peers)};
}

ListenerOptions ListenerOptionsOf(const BrokerConfig& config, const ListenerConfig& listen) {
  return {.listen = listen,
          .advertised = AdvertisedFor(config, listen),
          .host_gateway = config.host_gateway,
          .backlog = IfGiven(config, "socket.listen.backlog.size", config.socket_listen_backlog)
                         .value_or(kListenBacklog),
          .send_buffer_bytes =
              IfGiven(config, "socket.send.buffer.bytes", config.socket_send_buffer_bytes),
          .receive_buffer_bytes =
              IfGiven(config, "socket.receive.buffer.bytes", config.socket_receive_buffer_bytes)};
}

ClientQuotas::Windows QuotaWindowsOf(const BrokerConfig& config) {
  return {.clients = {.samples = config.quota_window_num, .sample = config.quota_window_size},
          .controller = {.samples = config.controller_quota_window_num,
                         .sample = config.controller_quota_window_size}};
}

engine::EngineOptions EngineOptionsOf(const BrokerConfig& config, const MemoryPlan& memory) {
  engine::EngineOptions options;
  options.data_dirs = config.log_dirs;
  options.metadata_dir = config.metadata_dir();
  options.retention_check_interval = config.log_retention_check_interval;
  options.cleaner = CleanerOptionsOf(config);
  options.is_in_cluster = config.quorum.has_value();
  Properties(config.static_values).Read(kSkipLostRecordsKey, options.skips_lost_records);
  std::int64_t idle_ms = 2000;
  Properties(config.static_values).Read(kIdleFlushKey, idle_ms);
  if (idle_ms > 0) options.segments.idle_time = std::chrono::milliseconds(idle_ms);
  // Each has a committer thread. Beyond eight, more stores mostly make smaller group commits.
  options.stores_min =
      std::clamp<std::size_t>(UsableCores() / 2, 1, std::max<std::size_t>(8, UsableCores() / 4));
  options.memtable_bytes_total = memory.memtables;
  options.wal_bytes_total = memory.memtables_max;
  return options;
}

engine::CleanerOptions CleanerOptionsOf(const BrokerConfig& config, double load) {
  auto buffer = static_cast<std::size_t>(config.log_cleaner_dedupe_buffer_bytes);
  // Kafka's default is half of a small container. Less memory only makes for more rounds.
  if (buffer == engine::CleanerOptions().key_map_bytes) buffer = PlanOf(config).key_map;
  return {.enabled = config.log_cleaner_enable,
          .threads = config.log_cleaner_threads,
          .key_map_bytes = KeyMapBytesAt(buffer, load),
          .io_bytes_per_second = config.log_cleaner_io_max_bytes_per_second,
          .backoff = config.log_cleaner_backoff};
}

std::size_t CoordinatorMemoryOf(const BrokerConfig& config) {
  std::size_t bytes = 0;
  Properties(config.static_values).Read(kCoordinatorMemoryKey, bytes);
  return bytes;
}

}  // namespace gneiss::server
