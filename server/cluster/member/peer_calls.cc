// SPDX-License-Identifier: Apache-2.0
#include "server/cluster/member/peer_calls.h"

#include <algorithm>

#include <atomic>
#include <future>
#include "protocol/base/clock.h"
#include "protocol/base/worker.h"
#include "server/metadata/broker_address.h"

namespace gneiss::server {

// Peer is one other broker: its connection, and the thread that uses it.
class PeerCalls::Peer {
 public:
  Peer(const Parts& parts, BrokerId id) : parts_(parts), id_(id) {}
  ~Peer() { Stop(); }

  void Enqueue(Job job) EXCLUDES(mutex_);
  void Stop() EXCLUDES(mutex_);

 private:
  void Run(Job& job, std::uint64_t number) EXCLUDES(mutex_);
  Result<PeerConnection*> Connect() EXCLUDES(mutex_);
  // By the metadata: others do what it did, and have to be asked.
  bool IsGone() const;

  const Parts& parts_;
  const BrokerId id_;

  Mutex mutex_;
  // Set and reset by the thread alone; the mutex guards it against Stop.
  std::unique_ptr<PeerConnection> connection_ GUARDED_BY(mutex_);
  std::atomic<std::uint64_t> enqueued_ = 0;  // numbers the jobs

  // The thread's own.
  HostPort address_;  // of the connection
  TimePoint used_at_;
  Error connect_error_;
  std::uint64_t failed_below_ = 0;  // the jobs that were waiting when connect_error_ occurred

  Worker worker_{"peer-calls", {.queued_max = limits::kPeerCallsMax, .idle_max = parts_.idle_max}};
};

void PeerCalls::Peer::Enqueue(Job job) {
  const auto shared = std::make_shared<Job>(std::move(job));
  const Status posted =
      worker_.Post([this, shared, number = enqueued_++] { Run(*shared, number); });
  if (!posted) (*shared)(std::unexpected(posted.error()));
}

void PeerCalls::Peer::Stop() {
  worker_.RequestStop();
  {
    const MutexLock lock(mutex_);
    if (connection_ != nullptr) connection_->Interrupt();
  }
  worker_.Stop();
}

void PeerCalls::Peer::Run(Job& job, std::uint64_t number) {
  if (worker_.is_stopping()) return job(Fail(Errc::kShuttingDown, "the broker is shutting down"));
  if (number < failed_below_) return job(std::unexpected(connect_error_));
  const Result<PeerConnection*> connection = Connect();
  if (!connection) {
    connect_error_ = connection.error();
    failed_below_ = enqueued_;
  }
  job(connection);
  used_at_ = Clock::System().Now();
  const MutexLock lock(mutex_);
  if (!connection || (*connection)->has_failed()) connection_.reset();
}

Result<PeerConnection*> PeerCalls::Peer::Connect() {
  GNEISS_ASSIGN_OR_RETURN(const HostPort address,
                          FindBrokerAddress(*parts_.metadata.image(), id_, parts_.listener));
  {
    const MutexLock lock(mutex_);
    const bool is_current =
        address == address_ && Clock::System().Now() - used_at_ < parts_.idle_max;
    if (connection_ != nullptr && is_current && !connection_->is_closed()) return connection_.get();
    connection_.reset();
  }
  address_ = address;
  PeerOptions options = parts_.options;
  options.timeout = std::min<std::chrono::milliseconds>(options.timeout, limits::kPeerConnectMax);
  options.node_id = id_;
  options.is_in_vain = [this] { return IsGone(); };
  GNEISS_ASSIGN_OR_RETURN(std::unique_ptr<PeerConnection> connection,
                          PeerConnection::Open(address, options));
  connection->set_timeout(parts_.options.timeout);
  const MutexLock lock(mutex_);
  if (worker_.is_stopping()) return Fail(Errc::kShuttingDown, "the broker is shutting down");
  connection_ = std::move(connection);
  return connection_.get();
}

bool PeerCalls::Peer::IsGone() const {
  const MetadataImagePtr image = parts_.metadata.image();
  const auto broker = image->brokers().find(id_);
  return broker == image->brokers().end() || broker->second.fenced;
}

PeerCalls::PeerCalls(Parts parts) : parts_(std::move(parts)) {}

PeerCalls::~PeerCalls() { Stop(); }

void PeerCalls::Enqueue(BrokerId to, Job job) {
  Peer* peer = nullptr;
  {
    const MutexLock lock(mutex_);
    if (!stopped_) {
      std::unique_ptr<Peer>& known = peers_[to];
      if (known == nullptr) known = std::make_unique<Peer>(parts_, to);
      peer = known.get();
    }
  }
  if (peer != nullptr) return peer->Enqueue(std::move(job));
  job(Fail(Errc::kShuttingDown, "the broker is shutting down"));
}

Status PeerCalls::WithConnection(BrokerId to, const std::function<Status(PeerConnection&)>& use) {
  std::promise<Status> promise;
  std::future<Status> status = promise.get_future();
  Enqueue(to, [&use, done = std::move(promise)](Result<PeerConnection*> connection) mutable {
    done.set_value(connection ? use(**connection) : Status(std::unexpected(connection.error())));
  });
  return status.get();
}

client::Route PeerCalls::To(BrokerId to) {
  return client::Route([this, to](const client::Outgoing& request, const client::Decoder& decode) {
    return WithConnection(to, [&](PeerConnection& peer) { return peer.Exchange(request, decode); });
  });
}

void PeerCalls::Stop() {
  std::vector<Peer*> peers;
  {
    const MutexLock lock(mutex_);
    stopped_ = true;
    for (const auto& [id, peer] : peers_) peers.push_back(peer.get());
  }
  for (Peer* const peer : peers) peer->Stop();
}

}  // namespace gneiss::server
