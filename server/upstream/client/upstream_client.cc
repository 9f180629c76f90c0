// SPDX-License-Identifier: Apache-2.0
#include "server/upstream/client/upstream_client.h"

#include <algorithm>
#include <utility>

#include "server/base/text.h"

namespace gneiss::server {
namespace {

constexpr char kUpstreamClientIdPrefix[] = "gneiss-upstream-";
constexpr std::size_t kPooledPerBrokerMax = 3;
constexpr std::size_t kPooledConnectionsMax = 64;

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
  worker_.Start([this] { RunMetadataThread(); });
}

void UpstreamClient::Stop() {
  {
    const MutexLock lock(mutex_);
    worker_.RequestStop();
    for (UpstreamConnection* connection : connections_) connection->Interrupt();
  }
  worker_.Stop();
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
  if (is_stopped()) connection.Interrupt();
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

client::Route UpstreamClient::To(BrokerId broker, std::chrono::milliseconds timeout) {
  return client::Route([this, broker, timeout](const auto& request, const auto& decode) {
    return Borrow(broker, timeout)->Exchange(request, decode);
  });
}

void UpstreamClient::ReturnToPool(BrokerId broker, std::unique_ptr<UpstreamConnection> connection) {
  if (!connection->is_open() || connection->in_flight() > 0) return;
  const MutexLock lock(mutex_);
  if (pool_.count(broker) < kPooledPerBrokerMax && pool_.size() < kPooledConnectionsMax) {
    pool_.emplace(broker, std::move(connection));
  }
}

client::TopicPtr UpstreamClient::FindTopic(const std::string& name) {
  const std::string current_cluster = cluster_id();
  {
    const MutexLock lock(mutex_);
    client::TopicPtr topic = cache_.FindTopic(name);
    if (topic == nullptr ? cache_.IsTracked(name) : topic->cluster_id == current_cluster)
      return topic;
  }
  RequestRefresh(name);
  return nullptr;
}

std::uint64_t UpstreamClient::topics_version() const {
  return cache_version_ + brokers_.cluster_id_changes();
}

void UpstreamClient::RequestRefresh(const std::string& name) {
  const MutexLock lock(mutex_);
  if (cache_.Track(name)) refresh_backoff_.Reset();
  if (!stale_topics_.insert(name).second) return;
  needs_refresh_ = true;
  worker_.Wake();
}

void UpstreamClient::RequestBrokerRefresh() {
  const MutexLock lock(mutex_);
  needs_refresh_ = true;
  worker_.Wake();
}

void UpstreamClient::Cache(const client::TopicPtr& topic) {
  ++cache_version_;
  if (!cache_.Update(topic)) return;
  refresh_backoff_.Reset();
  refresh_backoff_.Next();  // still limits the rate of refreshes
  needs_refresh_ = true;    // so that the listeners run, whichever thread saw the change
  worker_.Wake();
}

Result<std::vector<client::TopicPtr>> UpstreamClient::FetchMetadata(
    const client::Metadata& call, std::chrono::milliseconds timeout) {
  const auto connection = Borrow(kAnyUpstreamBroker, timeout);
  const TimePoint requested_at = Clock::System().Now();
  GNEISS_ASSIGN_OR_RETURN(const auto response, connection->Call(call));
  if (const Status updated = brokers_.Update(connection->address(), response); !updated) {
    connection->Close();
    return std::unexpected(updated.error());
  }
  return client::ReadTopics(response, requested_at);
}

Result<std::vector<client::TopicPtr>> UpstreamClient::DescribeTopics(
    const std::vector<std::string>& names, std::chrono::milliseconds timeout) {
  GNEISS_ASSIGN_OR_RETURN(const auto listed, FetchMetadata({names}, timeout));
  std::map<std::string_view, client::TopicPtr> by_name;
  for (const client::TopicPtr& topic : listed) by_name[topic->name] = topic;
  std::vector<client::TopicPtr> topics;
  const MutexLock lock(mutex_);
  for (const std::string& name : names) {
    const client::TopicPtr& topic = topics.emplace_back(by_name[name]);
    if (topic == nullptr)
      return Fail(Errc::kMalformed, "the Metadata response lacks topic " + name);
    // Clients may ask for any number of names that do not exist.
    if (topic->error == protocol::ErrorCode::kNone || cache_.IsTracked(name)) Cache(topic);
  }
  return topics;
}

Result<std::vector<client::TopicPtr>> UpstreamClient::ListTopics() {
  GNEISS_ASSIGN_OR_RETURN(auto topics, FetchMetadata({.topics = std::nullopt}, kUpstreamTimeout));
  const MutexLock lock(mutex_);
  for (const client::TopicPtr& topic : topics) {
    if (cache_.IsTracked(topic->name)) Cache(topic);
  }
  return topics;
}

Result<BrokerId> UpstreamClient::FindCoordinator(const std::string& group,
                                                 std::chrono::milliseconds timeout) {
  GNEISS_ASSIGN_OR_RETURN(const auto response,
                          To(kAnyUpstreamBroker, timeout).Call(client::FindCoordinator{group}));
  const auto error = protocol::ErrorCodeFromWire(response.error_code);
  if (error == protocol::ErrorCode::kGroupAuthorizationFailed) {
    problems_.Report("coordinator of group " + group,
                     "cannot read the offsets of group " + Quotable(group) +
                         ": grant Describe on it upstream, or exclude it from upstream.groups");
  }
  if (error != protocol::ErrorCode::kNone) {
    return Fail(Errc::kNotFound, "no group coordinator: " + std::string(ToString(error)));
  }
  const BrokerId coordinator(response.node_id);
  if (std::ranges::count(brokers(), coordinator) == 0)
    GNEISS_RETURN_IF_ERROR(DescribeTopics({}, timeout));
  return coordinator;
}

void UpstreamClient::RunMetadataThread() {
  for (TimePoint last; AwaitRefresh(last); last = Clock::System().Now()) {
    Refresh();
    for (const auto& listener : listeners_) listener();
  }
}

bool UpstreamClient::AwaitRefresh(TimePoint last) {
  for (TimePoint wake_at; worker_.Wait(wake_at);) {
    const MutexLock lock(mutex_);
    wake_at = TimePoint::max();
    if (!needs_refresh_) continue;
    const TimePoint now = Clock::System().Now();
    const TimePoint due =
        std::max(last + refresh_backoff_.delay(), brokers_.RetryAt(kAnyUpstreamBroker, now));
    if (now >= due) {
      if (now - last > 2 * kRefreshBackoffMax) refresh_backoff_.Reset();
      refresh_backoff_.Next();
      return true;
    }
    // Another connection's success ends the reconnect back-off early.
    wake_at = std::min(due, now + kRefreshBackoffMax);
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
