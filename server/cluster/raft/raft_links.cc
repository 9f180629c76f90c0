// SPDX-License-Identifier: Apache-2.0
#include "server/cluster/raft/raft_links.h"

#include <algorithm>
#include <array>
#include <atomic>
#include <cerrno>
#include <chrono>
#include <thread>
#include <utility>

#include <poll.h>
#include <sys/eventfd.h>
#include <unistd.h>

#include "protocol/base/backoff.h"
#include "protocol/base/mutex.h"
#include "protocol/base/thread_name.h"
#include "protocol/error_codes.h"
#include "protocol/messages/gneiss/raft_exchange.h"

namespace gneiss::server {
namespace {

constexpr std::chrono::milliseconds kRaftBackoffMin{5};
constexpr std::chrono::milliseconds kRaftBackoffMax{500};
// A response waits for the peer's fsync, or for a snapshot that it loads.
constexpr std::chrono::milliseconds kRaftResponseTimeout{3000};
constexpr std::size_t kRaftQueuedBytesMax = 8 << 20;  // exceeded by at most one packet

}  // namespace

class RaftLinks::Link {
 public:
  Link(const RaftLinks& owner, HostPort address)
      : owner_(owner), address_(std::move(address)), thread_([this] { Run(); }) {}
  ~Link() {
    Stop();
    thread_.join();
  }

  const HostPort& address() const { return address_; }
  bool has_ended() const { return has_ended_; }

  void Send(SharedBytes packet) EXCLUDES(mutex_) {
    const MutexLock lock(mutex_);
    if (connection_ == nullptr || queued_bytes_ >= kRaftQueuedBytesMax) return;
    queued_bytes_ += packet.size();
    queue_.push_back(std::move(packet));
    if (queue_.size() == 1) ::eventfd_write(queue_event_, 1);
  }

  void RetryNow() EXCLUDES(mutex_) {
    const MutexLock lock(mutex_);
    skips_backoff_ = true;
    changed_.NotifyOne();
  }

  void Reconnect() EXCLUDES(mutex_) {
    const MutexLock lock(mutex_);
    if (connection_ == nullptr) return;
    reconnects_ = true;
    ::eventfd_write(queue_event_, 1);
  }

  void Stop() EXCLUDES(mutex_) {
    const MutexLock lock(mutex_);
    is_stopping_ = true;
    if (connection_ != nullptr) connection_->Interrupt();
    changed_.NotifyOne();
  }

 private:
  void Run() EXCLUDES(mutex_) {
    NameThisThread("raft-link");
    while (!is_stopping_) {
      Connect();
      const MutexLock lock(mutex_);
      const auto delay = backoff_.Next();
      if (!is_stopping_ && !skips_backoff_) changed_.WaitFor(mutex_, delay);
      skips_backoff_ = false;
    }
    has_ended_ = true;
  }

  void Report(RaftLinkEvent event, std::string detail) {
    if (!is_stopping_) owner_.handlers_.on_event(address_, event, std::move(detail));
  }

  // Returns when the connection has ended.
  void Connect() EXCLUDES(mutex_) {
    const auto opened = PeerConnection::Open(address_, owner_.options_);
    if (!opened) {
      const bool is_refused = opened.error().os_error == ECONNREFUSED;
      return Report(is_refused ? RaftLinkEvent::kRefused : RaftLinkEvent::kFailed,
                    opened.error().detail);
    }
    PeerConnection& connection = **opened;
    if (!connection.VersionOf<protocol::RaftExchangeRequest>()) {
      return Report(RaftLinkEvent::kFailed,
                    "it is not a Gneiss controller; Kafka's controllers cannot vote with these");
    }
    const int event = ::eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK);
    if (event < 0) return Report(RaftLinkEvent::kFailed, "too many open files");
    connection.set_timeout(kRaftResponseTimeout);
    SetConnection(&connection, event);
    Report(RaftLinkEvent::kConnected, "");
    Status status;
    while (status && !is_stopping_ && !reconnects_) status = Exchange(connection, event);
    SetConnection(nullptr, -1);
    ::close(event);
    if (status) return;
    Report(connection.is_closed() ? RaftLinkEvent::kClosed : RaftLinkEvent::kFailed,
           status.error().detail);
  }

  void SetConnection(PeerConnection* connection, int event) EXCLUDES(mutex_) {
    const MutexLock lock(mutex_);
    connection_ = connection;
    queue_event_ = event;
    reconnects_ = false;
    queue_.clear();
    queued_bytes_ = 0;
  }

  std::vector<SharedBytes> TakeQueue() EXCLUDES(mutex_) {
    const MutexLock lock(mutex_);
    eventfd_t ignored = 0;
    ::eventfd_read(queue_event_, &ignored);
    queued_bytes_ = 0;
    return std::exchange(queue_, {});
  }

  Status Exchange(PeerConnection& connection, int event) EXCLUDES(mutex_) {
    std::array<pollfd, 2> watched{{{connection.fd(), POLLRDHUP, 0}, {event, POLLIN, 0}}};
    if (::poll(watched.data(), watched.size(), -1) <= 0) return {};
    if (watched[0].revents != 0) return Fail(Errc::kShuttingDown, "it closed the connection");
    const protocol::RaftExchangeRequest request{.packets = TakeQueue()};
    GNEISS_ASSIGN_OR_RETURN(auto response,
                            connection.Call<protocol::RaftExchangeResponse>(request));
    const protocol::ErrorCode code = protocol::ErrorCodeFromWire(response.error_code);
    if (code == protocol::ErrorCode::kClusterAuthorizationFailed) {
      return Fail(Errc::kInvalidArgument,
                  "it denies this node ClusterAction: add this node's user to its super.users");
    }
    if (code != protocol::ErrorCode::kNone) {
      return Fail(Errc::kInvalidArgument, "it responds with " + std::string(ToString(code)));
    }
    backoff_.Reset();
    owner_.handlers_.on_response(address_, std::move(response.packet));
    return {};
  }

  const RaftLinks& owner_;
  const HostPort address_;
  Backoff backoff_{kRaftBackoffMin, kRaftBackoffMax};
  std::atomic<bool> is_stopping_ = false;
  std::atomic<bool> has_ended_ = false;
  std::atomic<bool> reconnects_ = false;
  Mutex mutex_;
  CondVar changed_;
  bool skips_backoff_ GUARDED_BY(mutex_) = false;
  PeerConnection* connection_ GUARDED_BY(mutex_) = nullptr;
  int queue_event_ GUARDED_BY(mutex_) = -1;  // readable while the queue has packets
  std::vector<SharedBytes> queue_ GUARDED_BY(mutex_);
  std::size_t queued_bytes_ GUARDED_BY(mutex_) = 0;
  std::thread thread_;
};

RaftLinks::RaftLinks(PeerOptions options, Handlers handlers)
    : options_(std::move(options)), handlers_(std::move(handlers)) {}

RaftLinks::~RaftLinks() = default;

void RaftLinks::SetPeers(const std::vector<HostPort>& addresses) {
  std::erase_if(stopping_, [](const auto& link) { return link->has_ended(); });
  for (std::unique_ptr<Link>& link : std::exchange(links_, {})) {
    const bool stays = std::ranges::count(addresses, link->address()) > 0;
    if (!stays) link->Stop();
    (stays ? links_ : stopping_).push_back(std::move(link));
  }
  for (const HostPort& address : addresses) {
    if (std::ranges::count(links_, address, &Link::address) == 0) {
      links_.push_back(std::make_unique<Link>(*this, address));
    }
  }
}

void RaftLinks::Send(const HostPort& address, SharedBytes packet) {
  const auto link = std::ranges::find(links_, address, &Link::address);
  if (link != links_.end()) (*link)->Send(std::move(packet));
}

void RaftLinks::RetryNow() {
  for (const auto& link : links_) link->RetryNow();
}

void RaftLinks::Reconnect(const HostPort& address) {
  const auto link = std::ranges::find(links_, address, &Link::address);
  if (link != links_.end()) (*link)->Reconnect();
}

void RaftLinks::Stop() {
  SetPeers({});
  stopping_.clear();
}

}  // namespace gneiss::server
