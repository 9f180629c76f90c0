// SPDX-License-Identifier: Apache-2.0
#include "server/proxy_server/relay_connection.h"

#include <algorithm>
#include <span>

#include <boost/asio/as_tuple.hpp>
#include <boost/asio/post.hpp>
#include <boost/asio/use_awaitable.hpp>

#include "server/base/loops/live_tasks.h"
#include "server/net/complaint_log.h"

namespace gneiss::server::proxy {
namespace {

constexpr auto kAnyOutcome = asio::as_tuple(asio::use_awaitable);
using Descriptor = asio::posix::stream_descriptor;

constexpr std::size_t kSpliceBytesMin = std::size_t{24} << 10;  // fewer are cheaper to copy
constexpr std::size_t kHeaderReadBytes = std::size_t{1} << 10;
constexpr int kReadsPerTurn = 8;
// While a loop buffers more than this for slow peers, a read is limited to what can be written.
constexpr std::size_t kLoopBytesRelaxed = std::size_t{2} << 20;
constexpr std::size_t kReadBytesMin = std::size_t{8} << 10;
// Only a response that is rewritten whole exceeds the first. It fails beyond the second.
constexpr std::size_t kConnectionBytesUsual = std::size_t{1} << 20,
                      kLoopBytesMax = std::size_t{64} << 20;
// How long the second direction may be silent after the first has ended.
constexpr std::chrono::milliseconds kLingerMax{2000};

std::unexpected<Error> Closed() { return Fail(Errc::kShuttingDown, "closed"); }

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
      node_(node),
      client_(loop.base.loop.executor()),
      upstream_(loop.base.loop.executor()),
      session_({.admit = std::bind_front(&RelayConnection::Admit, this),
                .advertise = std::bind_front(&RelayConnection::Advertise, this),
                .metrics = loop.base.metrics,
                .request_bytes_max = services.limits.request_bytes_max,
                .is_read_only = services.config.upstream.read_only,
                .log = services.log,
                .client = std::move(accepted.peer)}),
      idle_timer_(loop.base.loop.context()) {
  client_.Accept(accepted.socket.release(), accepted.security.tls);
  if (accepted.security.sasl == nullptr) return;
  sasl_ = std::make_unique<SaslSession>(accepted.security.sasl, services.accounts, Clock::System(),
                                        listener_name_, session_.client());
  sasl_->set_current_settings(std::move(accepted.security.current_sasl));
}

void RelayConnection::Start() {
  loop_.base.metrics.connections_opened.Add();
  if (loop_.is_closing) return Close(CloseReason::kStop);
  Start(requests_);
}

void RelayConnection::Start(Direction& direction) {
  direction.is_running = true;
  Supervise(services_.tasks, idle_timer_.get_executor(), "relay",
            Run(shared_from_this(), direction),
            [self = shared_from_this()] { self->Close(CloseReason::kMemory); });
}

asio::awaitable<void> RelayConnection::Run(std::shared_ptr<RelayConnection> self,
                                           Direction& direction) {
  Status status;
  if (&direction == &self->requests_) {
    self->loop_.connections.insert(self.get());
    self->WatchIdleTime();
    if (!self->client_.is_plain()) status = co_await self->HandshakeTls();
  }
  if (status) status = co_await self->Pump(direction);
  self->End(direction, status.error());
}

// Returns only with an error.
asio::awaitable<Status> RelayConnection::Pump(Direction& direction) {
  Result<Need> need = Need::kInput;
  while (need && !is_closed_) {
    if (*need != Need::kInput) {
      GNEISS_CO_RETURN_IF_ERROR(co_await Await(*need));
    } else if (direction.from.may_have_input()) {
      co_await asio::post(idle_timer_.get_executor(), asio::use_awaitable);
    } else {
      co_await direction.from.descriptor().async_wait(Descriptor::wait_read, kAnyOutcome);
    }
    while (is_link_in_use_ && !is_closed_) co_await link_returned_.Wait();
    if (is_closed_) break;
    active_at_ = Clock::System().Now();
    need = *need == Need::kInput ? Move(direction) : Relay(direction, {});
    CountBuffers();
    if (buffered_bytes_ > kConnectionBytesUsual && loop_.buffered_bytes.value() > kLoopBytesMax)
      co_return Fail(Errc::kResourceExhausted, "too many large responses are buffered");
    if (direction.to.unsent_bytes() > 0) GNEISS_CO_RETURN_IF_ERROR(co_await Flush(direction.to));
    if (&direction == &responses_) responded_.Notify();
  }
  co_return need ? Closed() : std::unexpected(need.error());
}

asio::awaitable<Status> RelayConnection::Flush(RelaySocket& socket) {
  while (socket.unsent_bytes() > 0) {
    co_await socket.descriptor().async_wait(Descriptor::wait_write, kAnyOutcome);
    if (is_closed_) co_return Closed();
    active_at_ = Clock::System().Now();
    GNEISS_CO_RETURN_IF_ERROR(socket.Flush());
  }
  CountBuffers();
  co_return Status();
}

Result<Need> RelayConnection::Move(Direction& direction) {
  auto& [from, to, frames, carried, expects_header, is_running] = direction;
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
  Result<Need> need = &direction == &requests_ ? OnRequests(in)
                                               : session_.OnResponses(in, loop_.output, active_at_);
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

// A request in flight is for the client and the broker to time out.
void RelayConnection::WatchIdleTime() {
  // Before upstream is open, another thread may be in the TLS handshake.
  const bool is_blocked =
      upstream_.is_open() && (client_.unsent_bytes() > 0 || upstream_.unsent_bytes() > 0);
  const auto limit = ending_ && !is_blocked ? kLingerMax : services_.limits.idle_max;
  if (limit.count() < 0) return;
  const TimePoint now = Clock::System().Now();
  if (!ending_ && !is_blocked && !session_.is_idle()) active_at_ = now;
  if (now - active_at_ > limit)
    return Close(ending_.value_or(is_blocked ? CloseReason::kSlowReader : CloseReason::kIdle));
  idle_timer_.expires_at(
      std::max<TimePoint>(active_at_ + limit, now + std::chrono::milliseconds(100)));
  idle_timer_.async_wait([self = shared_from_this()](const boost::system::error_code& error) {
    if (!error && !self->is_closed_) self->WatchIdleTime();
  });
}

void RelayConnection::Close(CloseReason reason) {
  if (std::exchange(is_closed_, true)) return;
  loop_.connections.erase(this);
  loop_.base.metrics.connections_closed[static_cast<std::size_t>(reason)].Add();
  CountBuffers();
  idle_timer_.cancel();
  link_.interrupter.Interrupt();
  client_.Shutdown();
  upstream_.Shutdown();
  responded_.Notify();
  link_returned_.Notify();
  on_closed_();
  session_.End(Clock::System().Now());
}

}  // namespace gneiss::server::proxy
