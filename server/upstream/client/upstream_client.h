// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <atomic>
#include <chrono>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "protocol/base/backoff.h"
#include "protocol/base/ids.h"
#include "protocol/base/result.h"
#include "protocol/base/worker.h"
#include "server/net/client/calls/metadata.h"
#include "server/net/client/metadata_cache.h"
#include "server/upstream/client/problem_log.h"
#include "server/upstream/client/upstream_config.h"
#include "server/upstream/client/upstream_connection.h"
#include "server/upstream/client/upstream_metrics.h"

namespace gneiss::server {

// UpstreamClient is the Kafka client of the upstream cluster: its metadata, and connections for
// occasional requests. Unasked, it only connects: at the start, and after a failure until it
// succeeds. Threads: any. Only the functions that say so block.
class UpstreamClient {
 public:
  UpstreamClient(UpstreamConfig config, const std::string& local_cluster_id);
  ~UpstreamClient();

  // `listener` runs on the metadata thread after each refresh, and must not block.
  // REQUIRES: before Start.
  void Subscribe(std::function<void()> listener);
  void Start();
  // Interrupts every UpstreamConnection. No listener runs afterwards.
  void Stop();
  bool is_stopped() const { return worker_.is_stopping(); }

  const UpstreamConfig& config() const { return config_; }
  UpstreamMetrics& metrics() { return metrics_; }
  ProblemLog& problems() { return problems_; }
  const ByteCounts& bytes() const { return bytes_; }

  std::string cluster_id() const;  // upstream's; empty until it has responded
  BrokerId controller() const;     // for CreateTopics; kAnyUpstreamBroker if unknown
  bool is_connected() const;       // whether the last contact with some broker succeeded
  // Whether a connection to the broker would fail at once, because of its reconnect back-off.
  bool IsBackingOff(BrokerId broker) const;
  // Whether a client with this id is the upstream cluster's own link, which would close a loop.
  bool IsUpstreamsClientId(std::string_view client_id) const;

  // Cached metadata. Null if there is none yet; a refresh is then requested.
  client::TopicPtr FindTopic(const std::string& name);
  // Positive, and rises whenever FindTopic may return something new. It takes no lock.
  std::uint64_t topics_version() const;
  // Has the metadata thread fetch the topic, after a leader error or a failed connection. Requests
  // are merged, rate-limited, and retried until upstream responds.
  void RequestRefresh(const std::string& name);

  // These block, try once, and never create a topic.
  // One entry for each name, in order. Updates the cache.
  Result<std::vector<client::TopicPtr>> DescribeTopics(
      const std::vector<std::string>& names, std::chrono::milliseconds timeout = kUpstreamTimeout);
  Result<std::vector<client::TopicPtr>> ListTopics();
  // Not cached: a client waits too briefly to find out that a former coordinator is gone.
  Result<BrokerId> FindCoordinator(const std::string& group,
                                   std::chrono::milliseconds timeout = kUpstreamTimeout);
  std::vector<BrokerId> brokers() const;  // as of the last Metadata response; does not block

  // Each call borrows a pooled connection, which nobody else uses meanwhile.
  client::Route To(BrokerId broker, std::chrono::milliseconds timeout = kUpstreamTimeout);
  // For pipelining. The connection returns to the pool with the last pointer to it.
  std::shared_ptr<UpstreamConnection> Borrow(BrokerId broker,
                                             std::chrono::milliseconds timeout = kUpstreamTimeout);

 private:
  friend class UpstreamConnection;

  static constexpr std::chrono::milliseconds kRefreshBackoffMax{1000};
  void Register(UpstreamConnection& connection) EXCLUDES(mutex_);
  void Unregister(UpstreamConnection& connection) EXCLUDES(mutex_);
  void RequestBrokerRefresh() EXCLUDES(mutex_);

  void ReturnToPool(BrokerId broker, std::unique_ptr<UpstreamConnection> connection)
      EXCLUDES(mutex_);
  Result<std::vector<client::TopicPtr>> FetchMetadata(const client::Metadata& call,
                                                      std::chrono::milliseconds timeout);
  void Cache(const client::TopicPtr& topic) REQUIRES(mutex_);
  void RunMetadataThread() EXCLUDES(mutex_);
  bool AwaitRefresh(TimePoint last) EXCLUDES(mutex_);  // false: stopped
  void Refresh() EXCLUDES(mutex_);

  const UpstreamConfig config_;
  const std::string client_id_;
  UpstreamMetrics metrics_;
  ProblemLog problems_;
  ByteCounts bytes_;
  UpstreamBrokers brokers_;
  std::vector<std::function<void()>> listeners_;

  mutable Mutex mutex_;
  client::MetadataCache cache_ GUARDED_BY(mutex_);
  std::set<std::string> stale_topics_ GUARDED_BY(mutex_);
  bool needs_refresh_ GUARDED_BY(mutex_) = true;
  std::atomic<std::uint64_t> cache_version_ = 1;
  Backoff refresh_backoff_ GUARDED_BY(mutex_){kUpstreamBackoffMin, kRefreshBackoffMax};
  std::set<UpstreamConnection*> connections_ GUARDED_BY(mutex_);  // all, to interrupt them
  std::multimap<BrokerId, std::unique_ptr<UpstreamConnection>> pool_ GUARDED_BY(mutex_);
  Worker worker_{"upstream-meta"};
};

}  // namespace gneiss::server
