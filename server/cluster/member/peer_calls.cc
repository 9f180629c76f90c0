// SPDX-License-Identifier: Apache-2.0
#include "server/cluster/member/peer_calls.h"

#include <algorithm>
#include <deque>
#include <optional>
#include <thread>

#include <pthread.h>

#include "protocol/base/clock.h"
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
  void Run() EXCLUDES(mutex_);
  // Nothing: the thread is to end.
  std::optional<Job> Next() EXCLUDES(mutex_);
  Result<PeerConnection*> Connect() EXCLUDES(mutex_);
  // By the metadata: others do what it did, and have to be asked.
  bool IsGone() const;
  void FailAll(const Error& error) EXCLUDES(mutex_);

  const Parts& parts_;
  const BrokerId id_;

  Mutex mutex_;
  CondVar filled_;
  std::deque<Job> waiting_ GUARDED_BY(mutex_);
  bool is_running_ GUARDED_BY(mutex_) = false;
  bool stopping_ GUARDED_BY(mutex_) = false;
  std::thread thread_ GUARDED_BY(mutex_);
  // Set and reset by the thread alone; the mutex guards it against Stop.
  std::unique_ptr<PeerConnection> connection_ GUARDED_BY(mutex_);
  HostPort address_;  // of the connection; the thread's
};

void PeerCalls::Peer::Enqueue(Job job) {
  std::optional<Error> refusal;
  {
    const MutexLock lock(mutex_);
    if (stopping_) {
      refusal = Error{Errc::kShuttingDown, "the broker is shutting down"};
    } else if (waiting_.size() >= limits::kPeerCallsMax) {
      refusal = Error{Errc::kResourceExhausted, "too many requests are queued for the broker"};
    } else {
      waiting_.push_back(std::move(job));
      filled_.NotifyOne();
      if (is_running_) return;
      if (thread_.joinable()) thread_.join();  // it has ended, but for its last few instructions
      is_running_ = true;
      thread_ = std::thread([this] { Run(); });
      return;
    }
  }
  job(std::unexpected(std::move(*refusal)));
}

void PeerCalls::Peer::Stop() {
  std::thread thread;
  {
    const MutexLock lock(mutex_);
    stopping_ = true;
    filled_.NotifyAll();
    if (connection_ != nullptr) connection_->Interrupt();
    thread.swap(thread_);
  }
  if (thread.joinable()) thread.join();
  FailAll({Errc::kShuttingDown, "the broker is shutting down"});
}

void PeerCalls::Peer::Run() {
  ::pthread_setname_np(::pthread_self(), "peer-calls");
  while (std::optional<Job> job = Next()) {
    const Result<PeerConnection*> connection = Connect();
    if (!(*job)(connection)) {
      const MutexLock lock(mutex_);
      connection_.reset();
    }
    if (!connection) FailAll(connection.error());
  }
}

std::optional<PeerCalls::Job> PeerCalls::Peer::Next() {
  const TimePoint end = Clock::System().Now() + parts_.idle_max;
  const MutexLock lock(mutex_);
  while (waiting_.empty() && !stopping_) {
    const auto left = end - Clock::System().Now();
    if (left.count() <= 0) break;
    filled_.WaitFor(mutex_, left);
  }
  if (waiting_.empty() || stopping_) {
    connection_.reset();
    is_running_ = false;
    return std::nullopt;
  }
  Job job = std::move(waiting_.front());
  waiting_.pop_front();
  return job;
}

Result<PeerConnection*> PeerCalls::Peer::Connect() {
  GNEISS_ASSIGN_OR_RETURN(const HostPort address,
                          FindBrokerAddress(*parts_.metadata.image(), id_, parts_.listener));
  {
    const MutexLock lock(mutex_);
    const bool is_same = address.host == address_.host && address.port == address_.port;
    if (connection_ != nullptr && is_same && !connection_->is_closed()) return connection_.get();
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
  if (stopping_) return Fail(Errc::kShuttingDown, "the broker is shutting down");
  connection_ = std::move(connection);
  return connection_.get();
}

bool PeerCalls::Peer::IsGone() const {
  const MetadataImagePtr image = parts_.metadata.image();
  const auto broker = image->brokers().find(id_);
  return broker == image->brokers().end() || broker->second.fenced;
}

void PeerCalls::Peer::FailAll(const Error& error) {
  std::deque<Job> failed;
  {
    const MutexLock lock(mutex_);
    failed.swap(waiting_);
  }
  for (Job& job : failed) job(std::unexpected(error));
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
