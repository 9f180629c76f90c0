// SPDX-License-Identifier: Apache-2.0
#include "server/proxy_server/relay_connection.h"

#include <algorithm>
#include <span>

#include <boost/asio/post.hpp>

#include "server/base/loops/live_tasks.h"
#include "server/config/properties.h"
#include "server/net/complaint_log.h"

namespace gneiss::server::proxy {
namespace {

using Descriptor = RelaySocket::Descriptor;

constexpr std::size_t kSpliceBytesMin = std::size_t{24} << 10;  // fewer are cheaper to copy
constexpr std::size_t kHeaderReadBytes = std::size_t{1} << 10;
constexpr int kReadsPerTurn = 8;
// While a loop buffers more than this for slow peers, a read is limited to what can be written.
constexpr std::size_t kLoopBytesRelaxed = std::size_t{2} << 20;
constexpr std::size_t kReadBytesMin = std::size_t{8} << 10;
// Beyond this, a connection that needs more than the usual for incomplete frames is closed.
// Requests get half, so that clients cannot crowd out responses.
constexpr std::size_t kLoopBytesMax = std::size_t{64} << 20;
constexpr std::size_t kUsualRequestBytes = 2 * kReadBytesMin;
// How long the second direction may be silent after the first has ended.
constexpr std::chrono::milliseconds kLingerMax{2000}, kLastResponseMax{30'000};
// A client that has only ended its output looks like one that has left. It is served if upstream
// connects within this time.
constexpr std::chrono::milliseconds kHalfCloseGrace{250};

CloseReason ReasonOf(Errc code) {
  switch (code) {
    case Errc::kMalformed:
      return CloseReason::kBadRequest;
    case Errc::kInvalidArgument:
      return CloseReason::kUnknownUser;
    case Errc::kResourceExhausted:
      return CloseReason::kMemory;
    default:
      return CloseReason::kPeer;
  }
}

}  // namespace

RelayConnection::RelayConnection(AcceptedConnection accepted, NodeListeners& listeners,
                                 std::optional<BrokerId> node, RelayLoop& loop,
                                 const RelayServices& services)
    : services_(services),
      loop_(loop),
      listeners_(listeners),
      listener_name_(accepted.info.listener),
      advertised_host_(accepted.info.advertised.host),
      on_closed_(std::move(accepted.on_closed)),
      client_(loop.base.loop.context()),
      upstream_(loop.base.loop.context()),
      session_({.admit = std::bind_front(&RelayConnection::Admit, this),
                .advertise = std::bind_front(&RelayConnection::Advertise, this),
                .metrics = loop.base.metrics,
                .request_bytes_max = services.limits.request_bytes_max,
                .is_read_only = services.config.upstream.read_only,
                .log = services.log,
                .client = std::move(accepted.peer)}),
      idle_timer_(loop.base.loop.context()) {
  link_.node = node;
  if (services.faults != nullptr) injection_ = std::make_unique<Injection>();
  client_.Accept(accepted.socket.release(), accepted.security.tls);
  if (accepted.security.tls != nullptr || accepted.security.sasl != nullptr)
    login_ = std::make_unique<LoginWatch>(accepted.security);
  if (accepted.security.sasl == nullptr) return;
  sasl_ = std::make_unique<SaslSession>(accepted.security.sasl, services.accounts, Clock::System(),
                                        listener_name_, session_.client());
  sasl_->set_current_settings(std::move(accepted.security.current_sasl));
}

// A completion handler. Coroutines would double the memory of an idle connection.
template <class Step>
auto RelayConnection::Guarded(Step step) {
  return [self = shared_from_this(), step = std::move(step)](const auto&...) mutable {
    if (self->is_closed_) return;
    self->active_at_ = Clock::System().Now();
    try {
      if (!self->CloseIfRevoked()) step();
    } catch (const std::bad_alloc&) {
      self->Close(CloseReason::kMemory);
    }
  };
}

bool RelayConnection::CloseIfRevoked() {
  const Status valid = login_ == nullptr ? Status() : login_->Check(Clock::System().WallMs());
  if (valid) return false;
  services_.complaints.Closing(session_.client(), listener_name_, valid.error().detail);
  Close(CloseReason::kUnknownUser);
  return true;
}

void RelayConnection::Start() {
  loop_.base.metrics.connections_opened.Add();
  if (loop_.is_closing) return Close(CloseReason::kStop);
  Guarded([this] {
    loop_.connections.insert(this);
    requests_.is_running = true;
    WatchIdleTime();
    if (!client_.is_plain()) return Hold(requests_, HandshakeTls());
    Continue(requests_, Need::kInput);
  })();
}

void RelayConnection::Continue(Direction& direction, Result<Need> need) {
  if (is_closed_) return;
  CountBuffers();
  const std::size_t of_loop = loop_.buffered_bytes.value();
  if ((of_loop > kLoopBytesMax && responses_.carried.size() > RelaySession::kAddressBytesMax) ||
      (of_loop > kLoopBytesMax / 2 && requests_.carried.size() > kUsualRequestBytes)) {
    services_.complaints.Closing(session_.client(), listener_name_,
                                 "too many incomplete frames are buffered");
    return Close(CloseReason::kMemory);
  }
  if (direction.to.unsent_bytes() > 0) {
    return direction.to.descriptor().async_wait(Descriptor::wait_write,
                                                Guarded([this, &direction, need] {
                                                  const Status flushed = direction.to.Flush();
                                                  if (!flushed)
                                                    return End(direction, flushed.error());
                                                  Continue(direction, need);
                                                }));
  }
  if (&direction == &responses_) responded_.Notify();
  if (is_draining_) Drain();
  if (!need) return End(direction, need.error());
  if (*need != Need::kInput && &direction == &requests_) return Hold(requests_, Await(*need));
  if (*need != Need::kInput)
    return Hold(responses_, drops_response() ? DropResponse() : ConfirmAndSend());
  auto read = Guarded([this, &direction] { OnReadable(direction); });
  if (direction.from.may_have_input())
    return asio::post(loop_.base.loop.context(), std::move(read));
  direction.from.descriptor().async_wait(Descriptor::wait_read, std::move(read));
}

void RelayConnection::OnReadable(Direction& direction) {
  direction.is_parked = is_link_in_use_;
  if (!is_link_in_use_) Continue(direction, Move(direction));
}

void RelayConnection::Hold(Direction& direction, asio::awaitable<Status> until) {
  direction.is_held = true;
  Supervise(services_.tasks, idle_timer_.get_executor(), "relay",
            ResumeAfter(shared_from_this(), direction, std::move(until)),
            [self = shared_from_this()] { self->Close(CloseReason::kMemory); });
}

asio::awaitable<void> RelayConnection::ResumeAfter(std::shared_ptr<RelayConnection> self,
                                                   Direction& direction,
                                                   asio::awaitable<Status> until) {
  const Status status = co_await std::move(until);
  direction.is_held = false;
  self->active_at_ = Clock::System().Now();
  if (!status) self->End(direction, status.error());
  if (status && !self->is_closed_) self->Continue(direction, self->Relay(direction, {}));
}

// Before upstream is open, another thread may be in the TLS handshake.
bool RelayConnection::is_blocked() const {
  return upstream_.is_open() && (client_.unsent_bytes() > 0 || upstream_.unsent_bytes() > 0);
}

Result<Need> RelayConnection::Move(Direction& direction) {
  auto& [from, to, frames, carried, expects_header, is_running, is_held, is_parked] = direction;
  for (int turn = 1;; ++turn) {
    const bool can_splice =
        from.is_plain() && to.is_plain() && loop_.pipe.is_usable() && carried.empty();
    const bool splices = can_splice && frames.skippable() >= kSpliceBytesMin;
    std::size_t wanted = loop_.input.size();
    if (can_splice && expects_header) wanted = frames.skippable() + kHeaderReadBytes;
    if (splices) wanted = std::min(frames.skippable(), SplicePipe::kBytes);
    if (loop_.buffered_bytes.value() > kLoopBytesRelaxed)
      wanted = std::min(wanted, std::max(to.Room(), kReadBytesMin));
    GNEISS_ASSIGN_OR_RETURN(const std::size_t count,
                            splices ? from.SpliceTo(to, loop_.pipe, wanted, frames.left())
                                    : from.Read(Input(loop_.input).first(wanted)));
    if (count == 0) return Need::kInput;
    if (splices) frames.Skip(count);
    GNEISS_ASSIGN_OR_RETURN(const Need need,
                            Relay(direction, Input(loop_.input).first(splices ? 0 : count)));
    expects_header = splices || (!frames.is_open() && frames.size() > 2 * kSpliceBytesMin);
    if (need != Need::kInput || count < wanted || to.unsent_bytes() > 0 || turn == kReadsPerTurn)
      return need;
  }
}

Result<Need> RelayConnection::Relay(Direction& direction, Input arrived) {
  std::string& carried = direction.carried;
  Input in = arrived;
  if (!carried.empty()) in = std::as_writable_bytes(std::span(carried.append(AsText(arrived))));
  loop_.output.Clear();
  Result<Need> need = &direction == &requests_ ? OnRequests(in) : OnResponses(in);
  GNEISS_RETURN_IF_ERROR(direction.to.Write(loop_.output));
  if (in.size() != carried.size()) std::string(AsText(in)).swap(carried);
  return need;
}

void RelayConnection::CountBuffers() {
  loop_.buffered_bytes.Subtract(buffered_bytes_);
  buffered_bytes_ = is_closed_ ? 0
                               : requests_.carried.size() + responses_.carried.size() +
                                     client_.unsent_bytes() + upstream_.unsent_bytes();
  loop_.buffered_bytes.Add(buffered_bytes_);
}

// The end is passed on like the bytes before it. To close a socket with unread input would reset
// it, and discard what it has not sent yet, such as records with acks=0.
void RelayConnection::End(Direction& direction, const Error& error) {
  direction.is_running = false;
  if (is_closed_) return;
  const bool is_fault = error.code != Errc::kShuttingDown;
  if (is_fault) services_.complaints.Closing(session_.client(), listener_name_, error.detail);
  if (!ending_) ending_ = ReasonOf(error.code);
  const bool owes_nothing = session_.is_idle() && client_.unsent_bytes() == 0;
  if ((!requests_.is_running && !responses_.is_running) || (is_fault && owes_nothing))
    return Close(*ending_);
  direction.to.EndOutput();
  responded_.Notify();
  WatchIdleTime();
}

// A request in flight is for the client to time out, as long as we would notice that. The proxy's
// own calls to upstream have their own timeouts.
void RelayConnection::WatchIdleTime() {
  const bool awaits_response = responses_.is_running && !session_.is_idle();
  auto limit = services_.limits.idle_max;
  if (ending_)
    limit = is_blocked() || (awaits_response && ending_ == CloseReason::kPeer) ? kLastResponseMax
                                                                               : kLingerMax;
  if (limit.count() < 0 && login_ == nullptr) return;
  if (limit.count() < 0) limit = kLongestWait;
  const TimePoint now = Clock::System().Now();
  const bool is_pausing = pause_timer_.expiry() > now;
  const bool is_waiting = is_link_in_use_ || (awaits_response && !requests_.is_held) || is_pausing;
  if (!ending_ && is_waiting && !is_blocked()) active_at_ = now;
  if (now - active_at_ > limit)
    return Close(ending_.value_or(is_blocked() ? CloseReason::kSlowReader : CloseReason::kIdle));
  TimePoint next = active_at_ + limit;
  if (login_ != nullptr) next = std::min<TimePoint>(next, now + services_.limits.sweep_interval);
  idle_timer_.expires_at(std::max<TimePoint>(next, now + std::chrono::milliseconds(100)));
  idle_timer_.async_wait([self = shared_from_this()](const boost::system::error_code& error) {
    if (!error && !self->is_closed_ && !self->CloseIfRevoked()) self->WatchIdleTime();
  });
}

// The proxy is the client's only bootstrap server, so it cannot try another meanwhile.
void RelayConnection::WatchForFirstResponse() {
  pause_timer_.expires_after(UpstreamDirectory::kSuspectAfter);
  pause_timer_.async_wait(Guarded([this] {
    if (pause_timer_.expiry() > active_at_ || is_link_in_use_ || responses_.frames.size() > 0)
      return;
    UpstreamDirectory& directory = services_.nodes.directory();
    if (!directory.IsSuspect(link_.address, active_at_) ||
        directory.IsSuspect(directory.Candidates(active_at_).front(), active_at_))
      return;
    services_.complaints.Closing(session_.client(), listener_name_,
                                 "its bootstrap server does not respond");
    Close(CloseReason::kPeer);
  }));
}

void RelayConnection::WatchForDeparture() {
  pause_timer_.expires_after(kHalfCloseGrace);
  pause_timer_.async_wait(Guarded([this] {
    if (pause_timer_.expiry() <= active_at_) CloseIfClientHasLeft();
  }));
}

// A producer without acks may leave at once, so its requests are still relayed, as are any that
// follow the first.
void RelayConnection::CloseIfClientHasLeft() {
  if (!is_link_in_use_ || is_verified_ || !requests_.is_held) return;
  wire::Reader waiting(AsBytes(requests_.carried));
  const std::int32_t bytes = waiting.ReadInt32();
  const bool has_more = std::cmp_greater(waiting.remaining(), bytes);
  if (!requests_.carried.empty() &&
      (has_more || static_cast<ApiKey>(waiting.ReadInt16()) == ApiKey::kProduce))
    return;
  const Input next = Input(loop_.input).first(1);
  const Result<std::size_t> count = client_.Read(next);
  if (!count) return Close(CloseReason::kPeer);
  requests_.carried += AsText(next.first(*count));
  if (*count == 0)
    client_.descriptor().async_wait(Descriptor::wait_read,
                                    Guarded([this] { CloseIfClientHasLeft(); }));
}

void RelayConnection::Drain() {
  is_draining_ = true;
  if (session_.is_idle() && !session_.requests().is_open() && !is_blocked())
    Close(CloseReason::kStop);
}

void RelayConnection::Close(CloseReason reason) {
  if (std::exchange(is_closed_, true)) return;
  loop_.connections.erase(this);
  loop_.base.metrics.connections_closed[static_cast<std::size_t>(reason)].Add();
  CountBuffers();
  idle_timer_.cancel();
  pause_timer_.cancel();
  link_.interrupter.Interrupt();
  client_.Shutdown();
  upstream_.Shutdown();
  responded_.Notify();
  on_closed_();
  session_.End(Clock::System().Now());
}

}  // namespace gneiss::server::proxy
