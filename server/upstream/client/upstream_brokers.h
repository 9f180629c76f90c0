// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <atomic>
#include <chrono>
#include <cstdint>
#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "protocol/base/backoff.h"
#include "protocol/base/clock.h"
#include "protocol/base/ids.h"
#include "protocol/base/mutex.h"
#include "protocol/base/result.h"
#include "protocol/messages/metadata.h"
#include "server/base/host_port.h"

namespace gneiss::server {

inline constexpr BrokerId kAnyUpstreamBroker{-2};
inline constexpr std::chrono::milliseconds kUpstreamBackoffMin{100};
inline constexpr std::chrono::milliseconds kUpstreamBackoffMax{10'000};

// UpstreamBrokers knows the id and the brokers of the upstream cluster, and the reconnect back-off
// of each address, which all connections share. It does no I/O. Threads: any.
class UpstreamBrokers {
 public:
  UpstreamBrokers(std::vector<HostPort> bootstrap_servers, std::string local_cluster_id);

  // Takes in a response from `source`. Only a bootstrap server can change the cluster id.
  // Errors: kAlreadyExists for the local cluster, kNotFound for a third one, kMalformed.
  Status Update(const HostPort& source, const protocol::MetadataResponse& response)
      EXCLUDES(mutex_);

  // The addresses that are not backing off, the most promising first.
  std::vector<HostPort> AddressesToTry(BrokerId broker, TimePoint now) const EXCLUDES(mutex_);
  TimePoint RetryAt(BrokerId broker, TimePoint now) const EXCLUDES(mutex_);
  // Whether a connection that was last used at `used_at` is likely to still reach the broker.
  bool IsCurrent(BrokerId broker, const HostPort& address, TimePoint used_at) const
      EXCLUDES(mutex_);

  void OnSuccess(const HostPort& address) EXCLUDES(mutex_);
  void OnRequestFailed(const HostPort& address, TimePoint now) EXCLUDES(mutex_);
  // Logs each kind of error once until the next success.
  void OnConnectFailed(const HostPort& address, const Error& error, TimePoint now) EXCLUDES(mutex_);

  // False too if only a bootstrap server can be reached, and none of the brokers that it names.
  bool is_connected() const EXCLUDES(mutex_);
  std::string cluster_id() const EXCLUDES(mutex_);
  std::uint64_t cluster_id_changes() const { return cluster_id_changes_; }
  BrokerId controller() const EXCLUDES(mutex_);
  std::vector<BrokerId> ids() const EXCLUDES(mutex_);

 private:
  struct Health {
    TimePoint failed_at{};
    TimePoint stale_before{};  // connections that were last used earlier are replaced
    Backoff backoff{kUpstreamBackoffMin, kUpstreamBackoffMax};  // reset by each success
    std::vector<std::string_view> logged_advice{};

    TimePoint retry_at() const { return failed_at + backoff.delay(); }
    void BackOff(TimePoint now);
  };
  struct AddressOrder {
    bool operator()(const HostPort& a, const HostPort& b) const {
      return a.port != b.port ? a.port < b.port : a.host < b.host;
    }
  };

  bool IsBootstrapServer(const HostPort& address) const;
  std::vector<HostPort> AddressesOf(BrokerId broker) const REQUIRES(mutex_);
  Health HealthOf(const HostPort& address) const REQUIRES(mutex_);
  void SetBrokers(std::map<BrokerId, HostPort> brokers) REQUIRES(mutex_);

  const std::vector<HostPort> bootstrap_servers_;
  const std::string local_cluster_id_;
  mutable Mutex mutex_;
  std::string cluster_id_ GUARDED_BY(mutex_);
  std::atomic<std::uint64_t> cluster_id_changes_ = 0;
  BrokerId controller_ GUARDED_BY(mutex_){-1};
  std::map<BrokerId, HostPort> brokers_ GUARDED_BY(mutex_);
  std::map<HostPort, Health, AddressOrder> health_ GUARDED_BY(mutex_);
};

}  // namespace gneiss::server
