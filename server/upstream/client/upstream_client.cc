// SPDX-License-Identifier: Apache-2.0
#include "server/upstream/client/upstream_client.h"

#include <algorithm>
#include <utility>

#include <pthread.h>

#include "protocol/messages/find_coordinator.h"
#include "server/base/text.h"

namespace gneiss::server {
namespace {

constexpr char kUpstreamClientIdPrefix[] = "gneiss-upstream-";
constexpr std::size_t kPooledPerBrokerMax = 3;
constexpr std::size_t kPooledConnectionsMax = 64;
constexpr std::size_t kCachedUpstreamTopicsMax = 200'000;

bool HasSameRouting(const UpstreamTopic& a, const UpstreamTopic& b) {
  return a.error == b.error && a.cluster_id == b.cluster_id && a.id == b.id &&
         a.leaders == b.leaders;
}

}  // namespace

UpstreamClient::UpstreamClient(UpstreamConfig config, const std::string& local_cluster_id)
    : config_(std::move(config)),
      client_id_(kUpstreamClientIdPrefix + local_cluster_id),
      brokers_(config_.bootstrap_servers, local_cluster_id) {}

UpstreamClient::~UpstreamClient() { Stop(); }

void UpstreamClient::Subscribe(std::function<void()> listener) {
  listeners_.push_back(std::move(listener));
}

void UpstreamClient::Start() {
  thread_ = std::thread([this] { RunMetadataThread(); });
}

void UpstreamClient::Stop() {
  {
    const MutexLock lock(mutex_);
    is_stopped_ = true;
    for (UpstreamConnection* connection : connections_) connection->Interrupt();
    changed_.NotifyAll();
  }
  if (thread_.joinable()) thread_.join();
}

bool UpstreamClient::is_stopped() const {
  const MutexLock lock(mutex_);
  return is_stopped_;
}

std::string UpstreamClient::cluster_id() const { return brokers_.cluster_id(); }
BrokerId UpstreamClient::controller() const { return brokers_.controller(); }
bool UpstreamClient::is_connected() const { return brokers_.is_connected(); }
std::vector<BrokerId> UpstreamClient::brokers() const { return brokers_.ids(); }

bool UpstreamClient::IsBackingOff(BrokerId broker) const {
  const TimePoint now = Clock::System().Now();
  return brokers_.RetryAt(broker, now) > now;
}

bool UpstreamClient::IsUpstreamsClientId(std::string_view client_id) const {
  return client_id.starts_with(kUpstreamClientIdPrefix) &&
         client_id == kUpstreamClientIdPrefix + cluster_id();
}

void UpstreamClient::Register(UpstreamConnection& connection) {
  const MutexLock lock(mutex_);
  connections_.insert(&connection);
  if (is_stopped_) connection.Interrupt();
}

void UpstreamClient::Unregister(UpstreamConnection& connection) {
  const MutexLock lock(mutex_);
  connections_.erase(&connection);
}

std::shared_ptr<UpstreamConnection> UpstreamClient::Borrow(BrokerId broker,
                                                           std::chrono::milliseconds timeout) {
  std::unique_ptr<UpstreamConnection> connection;
  {
    const MutexLock lock(mutex_);
    if (const auto pooled = pool_.extract(broker)) connection = std::move(pooled.mapped());
  }
  if (connection == nullptr) connection = std::make_unique<UpstreamConnection>(*this, broker);
  connection->set_timeout(timeout);
  return {connection.release(), [this, broker](UpstreamConnection* returned) {
            ReturnToPool(broker, std::unique_ptr<UpstreamConnection>(returned));
          }};
}

void UpstreamClient::ReturnToPool(BrokerId broker, std::unique_ptr<UpstreamConnection> connection) {
  if (!connection->is_open() || connection->in_flight() > 0) return;
  const MutexLock lock(mutex_);
  if (pool_.count(broker) < kPooledPerBrokerMax && pool_.size() < kPooledConnectionsMax) {
    pool_.emplace(broker, std::move(connection));
  }
}

UpstreamTopicPtr UpstreamClient::FindTopic(const std::string& name) {
  const std::string current_cluster = cluster_id();
  {
    const MutexLock lock(mutex_);
    if (const auto found = topics_.find(name); found != topics_.end()) {
      if (found->second == nullptr || found->second->cluster_id == current_cluster)
        return found->second;
    }
  }
  RequestRefresh(name);
  return nullptr;
}

void UpstreamClient::RequestRefresh(const std::string& name) {
  const MutexLock lock(mutex_);
  if (topics_.try_emplace(name).second) refresh_backoff_.Reset();
  if (!stale_topics_.insert(name).second) return;
  needs_refresh_ = true;
  changed_.NotifyAll();
}

void UpstreamClient::RequestBrokerRefresh() {
  const MutexLock lock(mutex_);
  needs_refresh_ = true;
  changed_.NotifyAll();
}

void UpstreamClient::Cache(const UpstreamTopicPtr& topic) {
  if (topics_.size() > kCachedUpstreamTopicsMax) topics_.clear();  // those in use are fetched again
  UpstreamTopicPtr& cached = topics_[topic->name];
  if (cached != nullptr && cached->requested_at > topic->requested_at) return;
  if (cached != nullptr && !HasSameRouting(*cached, *topic)) {
    refresh_backoff_.Reset();
    refresh_backoff_.Next();  // still limits the rate of refreshes
    needs_refresh_ = true;    // so that the listeners run, whichever thread saw the change
    changed_.NotifyAll();
  }
  cached = topic;
}

Result<std::vector<UpstreamTopicPtr>> UpstreamClient::FetchMetadata(
    protocol::MetadataRequest request, std::chrono::milliseconds timeout) {
  request.allow_auto_topic_creation = false;
  const auto connection = Borrow(kAnyUpstreamBroker, timeout);
  const TimePoint requested_at = Clock::System().Now();
  GNEISS_ASSIGN_OR_RETURN(const auto response,
                          connection->Call<protocol::MetadataResponse>(request));
  if (const Status updated = brokers_.Update(connection->address(), response); !updated) {
    connection->Close();
    return std::unexpected(updated.error());
  }
  return ReadUpstreamTopics(response, requested_at);
}

Result<std::vector<UpstreamTopicPtr>> UpstreamClient::DescribeTopics(
    const std::vector<std::string>& names, std::chrono::milliseconds timeout) {
  protocol::MetadataRequest request;
  request.topics = decltype(request.topics)::value_type();
  for (const std::string& name : names) request.topics->emplace_back().name = name;
  GNEISS_ASSIGN_OR_RETURN(const auto listed, FetchMetadata(std::move(request), timeout));
  std::map<std::string_view, UpstreamTopicPtr> by_name;
  for (const UpstreamTopicPtr& topic : listed) by_name[topic->name] = topic;
  std::vector<UpstreamTopicPtr> topics;
  const MutexLock lock(mutex_);
  for (const std::string& name : names) {
    const UpstreamTopicPtr& topic = topics.emplace_back(by_name[name]);
    if (topic == nullptr)
      return Fail(Errc::kMalformed, "the Metadata response lacks topic " + name);
    // Clients may ask for any number of names that do not exist.
    if (topic->error == protocol::ErrorCode::kNone || topics_.contains(name)) Cache(topic);
  }
  return topics;
}

Result<std::vector<UpstreamTopicPtr>> UpstreamClient::ListTopics() {
  protocol::MetadataRequest request;
  request.topics.reset();
  GNEISS_ASSIGN_OR_RETURN(auto topics, FetchMetadata(std::move(request), kUpstreamTimeout));
  const MutexLock lock(mutex_);
  for (const UpstreamTopicPtr& topic : topics) {
    if (topics_.contains(topic->name)) Cache(topic);
  }
  return topics;
}

Result<BrokerId> UpstreamClient::FindCoordinator(const std::string& group,
                                                 std::chrono::milliseconds timeout) {
  constexpr std::int16_t kLastVersionWithOneKey = 3;
  protocol::FindCoordinatorRequest request;
  request.key = group;
  GNEISS_ASSIGN_OR_RETURN(const auto response,
                          Call<protocol::FindCoordinatorResponse>(kAnyUpstreamBroker, request,
                                                                  kLastVersionWithOneKey, timeout));
  const auto error = protocol::ErrorCodeFromWire(response.error_code);
  if (error == protocol::ErrorCode::kGroupAuthorizationFailed) {
    problems_.Report("coordinator of group " + group,
                     "cannot read the offsets of group " + Quotable(group) +
                         ": grant Describe on it upstream, or exclude it from upstream.groups");
  }
  if (error != protocol::ErrorCode::kNone || response.node_id < 0) {
    return Fail(Errc::kNotFound, "no group coordinator: " + std::string(ToString(error)));
  }
  const BrokerId coordinator(response.node_id);
  if (std::ranges::count(brokers(), coordinator) == 0)
    GNEISS_RETURN_IF_ERROR(DescribeTopics({}, timeout));
  return coordinator;
}

void UpstreamClient::RunMetadataThread() {
  ::pthread_setname_np(::pthread_self(), "upstream-meta");
  for (TimePoint last; AwaitRefresh(last); last = Clock::System().Now()) {
    Refresh();
    for (const auto& listener : listeners_) listener();
  }
}

bool UpstreamClient::AwaitRefresh(TimePoint last) {
  const MutexLock lock(mutex_);
  while (!is_stopped_) {
    if (!needs_refresh_) {
      changed_.Wait(mutex_);
      continue;
    }
    const TimePoint now = Clock::System().Now();
    const TimePoint due =
        std::max(last + refresh_backoff_.delay(), brokers_.RetryAt(kAnyUpstreamBroker, now));
    if (now >= due) {
      if (now - last > 2 * kRefreshBackoffMax) refresh_backoff_.Reset();
      refresh_backoff_.Next();
      return true;
    }
    // Another connection's success ends the reconnect back-off early.
    changed_.WaitFor(mutex_, std::min(due, now + kRefreshBackoffMax) - now);
  }
  return false;
}

void UpstreamClient::Refresh() {
  std::set<std::string> names;
  {
    const MutexLock lock(mutex_);
    names.swap(stale_topics_);
    needs_refresh_ = false;
  }
  // A shorter timeout than usual: every partition that looks for its leader waits for this.
  const bool is_refreshed =
      DescribeTopics({names.begin(), names.end()}, kUpstreamBackoffMax).has_value();
  for (const BrokerId broker : brokers()) {
    if (!is_refreshed || is_connected() || UpstreamConnection(*this, broker).Connect()) break;
  }
  const MutexLock lock(mutex_);
  if (!is_refreshed) stale_topics_.merge(names);
  if (!is_refreshed || !is_connected()) needs_refresh_ = true;
}

}  // namespace gneiss::server
