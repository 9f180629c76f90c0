// SPDX-License-Identifier: Apache-2.0
#include "server/net/connection.h"

#include <algorithm>
#include <exception>
#include <optional>
#include <string_view>
#include <utility>

#include <glog/logging.h>
#include <boost/asio/as_tuple.hpp>
#include <boost/asio/deferred.hpp>
#include <boost/asio/post.hpp>
#include <boost/asio/use_awaitable.hpp>

#include "protocol/frame.h"
#include "server/base/loops/bulk_queue.h"
#include "server/net/connection_request.h"
#include "server/net/dispatch/api_server.h"
#include "server/net/dispatch/claim.h"
#include "server/net/fragment_writer.h"

// A request on its way through a connection:
//
//  1. ReadLoop reads a frame and finds out which API it asks for.
//  2. MayStart holds it back until its turn: Kafka's clients count on their requests being
//     served in order. Further Produce requests start as soon as the batches of those before
//     have their places in the logs.
//  3. Its answer gets a slot in the queue, so that answers leave in the order of the requests,
//     whichever is ready first.
//  4. StartRequest runs the handler, and Finish puts the answer into its slot.
//  5. WriteLoop sends as much as the socket takes. An answer lies in files and memtables and
//     keeps these alive, so JudgeReader copies it for a client that takes long.
//
// All of this runs on one event loop, so it needs no locks.

namespace gneiss::server {
namespace {

// A Java broker calls share coordinators with a client id of its own.
bool IsBrokerClientId(std::string_view id) {
  return id.starts_with("broker-") || id.starts_with("Persister-client-");
}

// Such a request may revoke its own sender, who still has to learn whether the change was made.
bool MayRevokeCredentials(ApiKey key) {
  return key == ApiKey::kAlterUserScramCredentials || key == ApiKey::kExpireDelegationToken ||
         key == ApiKey::kAlterConfigs || key == ApiKey::kIncrementalAlterConfigs;
}

constexpr std::chrono::milliseconds kTooEarlyPause{50};

}  // namespace

Connection::Connection(asio::ip::tcp::socket socket, ConnectionInfo info, std::string peer,
                       const ListenerSecurity& security, const ConnectionServices& services,
                       LoopMetrics& metrics)
    : services_(services),
      metrics_(metrics),
      info_(std::move(info)),
      peer_(std::move(peer)),
      socket_(std::move(socket)),
      tls_context_(security.tls),
      tls_(tls_context_ == nullptr
               ? nullptr
               : std::make_unique<TlsStream>(tls_context_, socket_.native_handle())),
      is_secure_(tls_ == nullptr),
      reader_(socket_, tls_.get(), services.limits.request_bytes_max, services.request_memory),
      sasl_(security.sasl == nullptr
                ? nullptr
                : std::make_unique<SaslSession>(security.sasl, services.scram_accounts,
                                                services.clock, info_.listener, peer_)),
      login_(tls_ == nullptr && sasl_ == nullptr ? nullptr
                                                 : std::make_unique<LoginWatch>(security)),
      last_answer_(reader_.last_read()),
      last_write_(reader_.last_read()),
      idle_timer_(socket_.get_executor()),
      pinned_timer_(socket_.get_executor()) {
  if (sasl_ != nullptr) sasl_->set_current_settings(security.current_sasl);
  info_.number = ++ConnectionNumbers();
  info_.presence = std::make_shared<ClientPresence>(socket_.native_handle());
  if (services.response_memory != nullptr)
    info_.response_account = std::make_shared<ResponseAccount>(services.response_memory);
  LimitFrames();
}

Connection::~Connection() = default;

void Connection::Start(std::function<void(Connection&)> on_closed) {
  on_closed_ = std::move(on_closed);
  metrics_.connections_opened.Add();
  boost::system::error_code error;
  socket_.native_non_blocking(true, error);  // splice has no MSG_DONTWAIT
  if (error) return Close(CloseReason::kPeer);
  ArmIdleTimer();
  if (tls_ == nullptr) return StartLoops();
  Run("TLS handshake", ShakeHands(shared_from_this()));
}

// What it lacks is memory.
void Connection::Run(const char* name, asio::awaitable<void> part) {
  Supervise(services_.tasks, socket_.get_executor(), name, std::move(part),
            [self = shared_from_this()] { self->Close(CloseReason::kMemory); });
}

void Connection::StartLoops() {
  Run("connection writer", WriteLoop(shared_from_this()));
  Run("connection reader", ReadLoop(shared_from_this()));
}

void Connection::Close(CloseReason reason) {
  if (std::exchange(closed_, true)) return;
  if (tls_ != nullptr && is_secure_) tls_->SayFarewell();
  metrics_.connections_closed[static_cast<std::size_t>(reason)].Add();
  boost::system::error_code ignored;
  info_.presence->Close();
  if (!is_stepping_) socket_.close(ignored);  // else when the other thread is done with it
  idle_timer_.cancel();
  pinned_timer_.cancel();
  if (pause_timer_) pause_timer_->cancel();
  const std::vector<Request*> parked = in_flight_;
  for (Request* request : parked) request->Wake();
  turn_.Notify();
  output_.Notify();
  if (on_closed_) std::exchange(on_closed_, nullptr)(*this);
}

void Connection::Retire() {
  if (closed_ || std::exchange(retired_, true)) return;
  idle_timer_.expires_after(limits::kRetiredConnectionMax);
  idle_timer_.async_wait([self = shared_from_this()](boost::system::error_code error) {
    if (!error) self->Close(CloseReason::kStop);
  });
  output_.Notify();
}

void Connection::CloseForMemory() {
  services_.complaints.Closing(
      peer_, info_.listener,
      paused_ ? "it is throttled by a quota, and its next request holds memory, which is low"
              : "it sends a large request too slowly while memory is short");
  Close(CloseReason::kMemory);
}

void Connection::CloseIfRevoked() {
  if (login_ == nullptr || closed_) return;
  // No other request starts before that one has its response.
  if (!in_flight_.empty() && MayRevokeCredentials(in_flight_.front()->api_key())) return;
  const Status valid = login_->Check(services_.clock.WallMs());
  if (valid) return;
  services_.complaints.Closing(peer_, info_.listener, valid.error().detail);
  Close(CloseReason::kUnknownUser);
}

asio::awaitable<void> Connection::ReadLoop(std::shared_ptr<Connection> self) {
  Connection& c = *self;
  while (!c.closed_) {
    if (const std::span<std::byte> idle = c.reader_.IdleBuffer(); !idle.empty()) {
      const auto [error, count] = co_await c.socket_.async_read_some(
          asio::mutable_buffer(idle.data(), idle.size()), asio::as_tuple(asio::deferred));
      if (error) co_return co_await EndInput(self);
      c.reader_.NoteRead(count);
    }
    Result<SharedBytes> frame;
    if (std::optional<SharedBytes> buffered = c.reader_.TakeBuffered()) {
      frame = std::move(*buffered);
    } else {
      frame = co_await c.reader_.Next();
    }
    if (!frame && frame.error().code == Errc::kShuttingDown) {
      co_await EndInput(self);
      co_return;
    }
    if (frame && c.sasl_ != nullptr && c.sasl_->TakesAsBareToken(frame->text())) {
      co_await ServeBareToken(self, std::move(*frame));
      continue;
    }
    Result<std::unique_ptr<Request>> request =
        frame ? c.Identify(std::move(*frame)) : std::unexpected(frame.error());
    if (!request) {
      const bool no_memory = request.error().code == Errc::kResourceExhausted;
      c.BreakOff(c.responses_.Reserve(),
                 no_memory ? CloseReason::kMemory : CloseReason::kBadRequest,
                 request.error().detail);
      co_return;
    }
    if ((*request)->frame_bytes() >= limits::kFrameChargeStep) {
      c.frame_waits_since_ = c.reader_.last_read();
    }
    while (!c.closed_ && (c.IsTooEarlyFor(**request) || !c.MayStart(**request))) {
      co_await c.turn_.Wait();
    }
    c.frame_waits_since_.reset();
    c.CloseIfRevoked();
    if (c.closed_) co_return;
    if (c.sasl_ != nullptr) {
      const Status admitted = c.sasl_->CheckRequest((*request)->api_key());
      if (!admitted) {
        c.BreakOff(c.responses_.Reserve(), CloseReason::kUnknownUser, admitted.error().detail);
        co_return;
      }
    }
    c.StartRequest(std::move(*request));
  }
}

void Connection::StartRequest(std::unique_ptr<Request> request) {
  // A request that was read before the last write says nothing about that.
  if (!responses_.has_output() && reader_.last_read() > last_write_) send_buffer_.Release();
  request->set_slot(responses_.Reserve());
  Request* const started = request.get();
  in_flight_.push_back(started);
  ++unadmitted_;
  started->NoteStart();
  if (PendingResponse* const pending = started->TryBegin()) {
    pending->WhenReady([this, request = std::move(request)] { FinishPending(*request); });
  } else {
    Run("request", ServeRequest(shared_from_this(), std::move(request)));
  }
  if (!in_flight_.empty() && in_flight_.back() == started) started->NoteSuspension();
}

void Connection::FinishPending(Request& request) {
  try {
    wire::Writer out;
    Finish(request, request.EncodePending(out), out);
  } catch (const std::exception& e) {
    LOG(ERROR) << "cannot build a response api=" << request.api().name << " what=" << e.what();
    Close(CloseReason::kMemory);
  }
}

// All that the peer has asked for is under way. Only a reset tells that nobody waits for it.
asio::awaitable<void> Connection::EndInput(std::shared_ptr<Connection> self) {
  Connection& c = *self;
  if (c.closed_) co_return;
  c.input_ended_ = true;
  if (!c.retired_) {
    c.idle_timer_.expires_after(limits::kEndedInputMax);
    c.idle_timer_.async_wait([self](boost::system::error_code error) {
      if (error || self->retired_) return;
      if (!self->in_flight_.empty()) return self->Close(CloseReason::kPeer);
      self->ArmIdleTimer();  // what is left is to be read by the peer
    });
  }
  c.output_.Notify();
  co_await c.socket_.async_wait(asio::ip::tcp::socket::wait_error,
                                asio::as_tuple(asio::use_awaitable));
  c.Close(CloseReason::kPeer);
}

Result<std::unique_ptr<Connection::Request>> Connection::Identify(SharedBytes frame) {
  const std::size_t frame_bytes = frame.size();
  wire::Reader in(std::move(frame));
  Result<protocol::FrameHeader> header = protocol::ReadFrameHeader(in);
  if (!header) {
    return Fail(Errc::kMalformed, "a request header that cannot be read: " + header.error().detail);
  }
  const ServedApi* api = FindApi(services_.apis, header->api_key);
  if (api == nullptr || !IsOffered(*api, info_, services_.server)) {
    return Fail(Errc::kMalformed, "a request with API key " + std::to_string(header->api_key) +
                                      ", which is not supported");
  }
  if (!api->served.Contains(header->api_version) && api->refuse_version == nullptr) {
    return Fail(Errc::kMalformed, "a request " + std::string(api->name) + " of version " +
                                      std::to_string(header->api_version) + ", supported are " +
                                      std::to_string(api->served.min) + " to " +
                                      std::to_string(api->served.max));
  }
  return std::make_unique<Request>(*this, *api, frame_bytes, std::move(*header), std::move(in));
}

bool Connection::MayStart(const Request& request) const {
  if (retired_ || paused_ || has_last_response_) return false;
  if (responses_.output_bytes() >= limits::kResponseBytesQueuedMax) return false;
  if (responses_.output_fragments() >= limits::kResponseFragmentsQueuedMax) return false;
  // No responses pile up for a client that has not authenticated.
  if (in_flight_.empty()) return is_authenticated() || !responses_.has_output();
  if (request.api_key() != ApiKey::kProduce || unadmitted_ != 0) return false;
  if (in_flight_.size() >= limits::kProducesInFlightMax) return false;
  // No budget holds these back when the process is short of memory.
  const bool is_small = request.frame_bytes() <= MemoryBudget::kSmallBytes;
  if (is_small && ProcessMemory::Own().IsShort()) return false;
  std::size_t bytes = request.frame_bytes();
  for (const Request* started : in_flight_) bytes += started->frame_bytes();
  return bytes <= limits::kProduceBytesInFlightMax;
}

bool Connection::IsTooEarlyFor(const Request& request) {
  const bool is_for_peers = services_.serves_peers_only != nullptr &&
                            *services_.serves_peers_only && !IsBrokerClientId(request.client_id());
  const bool has_missed_something = services_.pause_detector != nullptr &&
                                    services_.pause_detector->IsRecent(PauseDetector::Now());
  if (!is_for_peers && !has_missed_something) return false;
  HoldRequests(kTooEarlyPause);
  return true;
}

asio::awaitable<void> Connection::ServeRequest(std::shared_ptr<Connection> self,
                                               std::unique_ptr<Request> request) {
  wire::Writer out;
  Status served;
  try {
    served = co_await request->Serve(out);
  } catch (const WorkDropped&) {
    self->Close(CloseReason::kPeer);
  } catch (const std::exception& e) {
    LOG(ERROR) << "a handler threw api=" << request->api().name << " what=" << e.what();
    served = Fail(Errc::kInternal, e.what());
  }
  self->Finish(*request, std::move(served), out);
}

void Connection::Finish(Request& request, Status served, wire::Writer& out) {
  std::erase(in_flight_, &request);
  if (!request.admitted()) --unadmitted_;
  request.NoteAnswer();
  if (info_.is_replica && !std::exchange(is_replica_, true) &&
      services_.replica_request_memory != nullptr)
    reader_.set_budget(services_.replica_request_memory);
  if (request.was_large()) {
    large_api_ = &request.api();
  } else if (large_api_ == &request.api()) {
    large_api_ = nullptr;
  }
  if (sasl_ != nullptr && request.api_key() == ApiKey::kSaslAuthenticate)
    login_->Watch(sasl_->proof());
  const bool may_revoke = MayRevokeCredentials(request.api_key());
  if (!may_revoke) CloseIfRevoked();  // the request may have waited
  if (closed_) return;
  if (request.pause().count() > 0) HoldRequests(request.pause());
  if (served && !request.close_reason() && !request.suppressed()) {
    served = protocol::EndResponse(out);
  }
  if (!served) {
    BreakOff(request.slot(), CloseReason::kBadRequest,
             "a request " + std::string(request.api().name) + " of version " +
                 std::to_string(request.version()) + ": " + served.error().detail);
  } else if (request.close_reason()) {
    if (!request.admitted()) has_last_response_ = true;  // or the next request would overtake it
    const bool is_write = request.api_key() == ApiKey::kProduce;
    BreakOff(request.slot(), is_write ? CloseReason::kFailedWrite : CloseReason::kBadRequest,
             *request.close_reason());
  } else if (request.suppressed()) {
    needs_no_responses_ = true;
    responses_.Complete(request.slot(), {}, {});
    metrics_.of(request.api()).total.Observe(services_.clock.Now() - request.received_at());
  } else {
    Answer(request, out);
    if (request.last_reason()) {
      has_last_response_ = true;
      BreakOff(responses_.Reserve(), CloseReason::kUnknownUser, *request.last_reason());
    }
  }
  if (sasl_ != nullptr) LimitFrames();
  const bool writes_now = may_revoke || request.api_key() == ApiKey::kProduce;
  if (!writes_now || !TryWriteAll()) output_.Notify();
  turn_.Notify();
}

void Connection::Answer(const Request& request, wire::Writer& out) {
  std::vector<Fragment> fragments = out.TakeFragments();
  std::size_t bytes = 0, uncharged = 0;
  for (const Fragment& fragment : fragments) {
    bytes += fragment.size();
    if (fragment.log_dir() < 0) uncharged += fragment.size();
  }
  // Followers are few, and what they hold must not take from the clients.
  if (uncharged > limits::kReadAheadBytes && info_.response_account != nullptr && !is_replica_)
    output_charge_ = info_.response_account->Charge(uncharged + responses_.output_bytes());
  if (request.api_key() == ApiKey::kFetch) info_.fetches_little = bytes <= BulkQueue::kSmallBytes;
  if (bytes > BulkQueue::kSmallBytes && bulk_lane_.empty()) bulk_lane_ = KeptClaimOf(request).lane;
  metrics_.of(request.api()).response_bytes.Add(bytes);
  responses_.Complete(request.slot(), std::move(fragments),
                      {&request.api(), request.received_at()});
}

void Connection::NoteWritten() {
  while (const std::optional<ResponseQueue::Receipt> written = responses_.TakeWritten()) {
    metrics_.of(*written->api).total.Observe(last_write_ - written->received_at);
  }
}

void Connection::BreakOff(ResponseQueue::Slot slot, CloseReason reason, const std::string& text) {
  services_.complaints.Closing(peer_, info_.listener, text);
  break_off_ = reason;
  responses_.CompleteWithClose(slot);
  output_.Notify();
}

Result<std::size_t> Connection::WriteSome() {
  const int socket = socket_.native_handle();
  const std::size_t offer_max =
      is_replica_ ? SIZE_MAX : send_buffer_.OfferMax(socket, responses_.output_bytes());
  Result<std::size_t> written = tls_ == nullptr ? responses_.WriteSome(socket, offer_max)
                                                : responses_.WriteSome(*tls_, offer_max);
  if (written) {
    stalled_periods_ = 0;
    if (!responses_.has_output()) output_charge_.reset();
    last_write_ = std::chrono::steady_clock::now();
    NoteWritten();
    if (!responses_.has_output() && std::exchange(output_guarded_, false)) {
      pinned_timer_.cancel();
    }
    turn_.Notify();
  }
  return written;
}

// Saves waking WriteLoop when no further response could share the write. False: it has work left.
bool Connection::TryWriteAll() {
  if (!in_flight_.empty() || !output_.has_waiter() || retired_ || input_ended_) return false;
  if (responses_.has_output() && !WriteSome()) return false;
  return !responses_.has_output() && !responses_.closing();
}

asio::awaitable<void> Connection::WriteLoop(std::shared_ptr<Connection> self) {
  Connection& c = *self;
  BulkQueue& bulk = BulkQueue::Of(c.socket_.get_executor());
  std::size_t written_at_once = 0;
  while (!c.closed_) {
    if (c.responses_.closing()) {
      c.Close(c.break_off_);
      co_return;
    }
    if (!c.responses_.has_output()) {
      if ((c.retired_ || c.input_ended_) && c.in_flight_.empty()) {
        c.Close(c.input_ended_ ? CloseReason::kPeer : CloseReason::kStop);
        co_return;
      }
      co_await c.output_.Wait();
      continue;
    }
    const bool is_bulk = !c.is_replica_ && c.responses_.output_bytes() > BulkQueue::kSmallBytes;
    if (is_bulk && bulk.is_busy()) {
      co_await bulk.Wait({c.bulk_lane_});
      if (c.closed_) co_return;
    }
    if (c.responses_.oldest_received_at() <
        std::chrono::steady_clock::now() - limits::kStaysInPageCache) {
      co_await LoadEvictedOutput(self);
      if (c.closed_) co_return;
    }
    const TimePoint began = is_bulk ? Clock::System().Now() : TimePoint();
    const Result<std::size_t> written = c.WriteSome();
    if (is_bulk) bulk.ChargeSince(began);
    if (written) {
      written_at_once += *written;
      if (written_at_once < limits::kBytesPerLoopTurn || !c.responses_.has_output()) continue;
      // A peer that takes it as fast as it comes would keep the loop to the end.
      written_at_once = 0;
      co_await asio::post(c.socket_.get_executor(), asio::use_awaitable);
    } else if (written.error().code == Errc::kWouldBlock) {
      written_at_once = 0;
      c.GuardPinnedOutput();
      co_await c.socket_.async_wait(asio::ip::tcp::socket::wait_write,
                                    asio::as_tuple(asio::use_awaitable));
    } else {
      c.CloseAfterFailedWrite(written.error());
    }
  }
}

asio::awaitable<void> Connection::LoadEvictedOutput(std::shared_ptr<Connection> self) {
  std::vector<Fragment> evicted = self->responses_.EvictedOutput();
  if (!evicted.empty()) co_await LoadPages(self, std::move(evicted));
}

asio::awaitable<bool> Connection::LoadPages(std::shared_ptr<Connection> self,
                                            std::vector<Fragment> fragments) {
  std::erase_if(fragments, std::not_fn(&Fragment::is_mapped));
  const Claim claim{"the response to " + self->peer_};
  for (const Fragment& fragment : fragments) {
    if (self->closed_) break;
    const auto& dir = self->services_.server.queues().log_dir(std::max(fragment.log_dir(), 0));
    WorkQueue& reads = self->is_replica_ ? dir.replica_reads : dir.reads;
    auto work = [&fragment] { return IsStillIntact(fragment); };
    if (!co_await reads.Run(work, claim) && !self->closed_)
      self->CloseAfterFailedWrite(LostPagesError().error());
  }
  co_return !self->closed_;
}

void Connection::CloseAfterFailedWrite(const Error& error) {
  if (error.code == Errc::kStorage)
    services_.complaints.Closing(peer_, info_.listener, error.detail);
  Close(CloseReason::kPeer);
}

void Connection::HoldRequests(std::chrono::milliseconds time) {
  if (pause_timer_ == nullptr) {
    pause_timer_ = std::make_unique<asio::steady_timer>(socket_.get_executor());
  }
  const TimePoint end = std::chrono::steady_clock::now() + time;
  if (paused_ && end <= pause_timer_->expiry()) return;
  paused_ = true;
  pause_timer_->expires_at(end);
  pause_timer_->async_wait([self = shared_from_this()](boost::system::error_code error) {
    // Closed, or a longer pause has taken its place.
    if (error || std::chrono::steady_clock::now() < self->pause_timer_->expiry()) return;
    self->paused_ = false;
    self->turn_.Notify();
  });
}

void Connection::GuardPinnedOutput() {
  if (responses_.output_is_copied() || std::exchange(output_guarded_, true)) return;
  taken_bytes_ = responses_.TakenBytes(socket_.native_handle());
  pinned_timer_.expires_after(services_.limits.response_pinned_max);
  pinned_timer_.async_wait([self = shared_from_this()](boost::system::error_code error) {
    if (!error) self->JudgeReader();
  });
}

// A peer that reads steadily is served from where its answer lies, for as long as it takes. Who
// stands still, or is done soon, gets the rest from a copy. Only who stands still when there is no
// memory for one is cut: at once if others need what it holds.
void Connection::JudgeReader() {
  output_guarded_ = false;
  if (closed_ || !responses_.has_output() || responses_.output_is_copied()) return;
  // By TLS the kernel may hold more bytes than those that count as written.
  const std::uint64_t taken =
      std::max(responses_.TakenBytes(socket_.native_handle()), taken_bytes_) - taken_bytes_;
  const std::size_t left = responses_.output_bytes();
  const bool is_steady = taken >= limits::kSteadyReaderBytes;
  Reservation charge(services_.response_copy_memory);
  if ((left <= limits::kRestCopiedMax || !is_steady) && charge.TryGrowTo(left)) {
    output_guarded_ = true;  // until the copy is there
    Run("copy of a response", UnpinOutput(shared_from_this(), std::move(charge)));
  } else if (taken > 0 ||
             (++stalled_periods_ < limits::kStalledPeriodsMax && !HoldsScarceMemory())) {
    GuardPinnedOutput();
  } else {
    services_.complaints.Closing(peer_, info_.listener, "it does not read its responses");
    Close(CloseReason::kSlowReader);
  }
}

bool Connection::HoldsScarceMemory() const {
  const auto& memory = services_.response_memory;
  if (memory == nullptr) return true;
  // A few records keep a whole memtable alive.
  const auto is_in_memory = [](const Fragment& one) {
    return one.log_dir() >= 0 && !one.is_mapped();
  };
  if (ProcessMemory::Own().IsShort() && std::ranges::any_of(responses_.Output(), is_in_memory))
    return true;
  return info_.response_account->held() > ResponseMemory::kOwnBytes &&
         (memory->has_waiters() || memory->EndangersProcess());
}

// Upon a storage thread: it may be much, and its pages may have gone to the disk.
asio::awaitable<void> Connection::UnpinOutput(std::shared_ptr<Connection> self,
                                              Reservation charge) {
  Connection& c = *self;
  const std::uint64_t begin = c.responses_.written_bytes();
  std::vector<Fragment> output = c.responses_.Output();
  if (!co_await LoadPages(self, output)) co_return;
  int dir = -1;
  for (const Fragment& fragment : output) {
    if (fragment.is_mapped()) dir = std::max(dir, fragment.log_dir());
  }
  WorkQueues& queues = c.services_.server.queues();
  WorkQueue& queue = dir >= 0 ? queues.log_dir(dir).reads : queues.cpu();
  auto work = [output = std::move(output), charge = std::move(charge)]() mutable {
    return ChargedCopy(output, std::move(charge));
  };
  const Claim claim{"copies of responses"};
  const std::optional<SharedBytes> copy = co_await queue.Run(std::move(work), claim);
  c.output_guarded_ = false;
  if (c.closed_) co_return;
  if (!copy) co_return c.CloseAfterFailedWrite(LostPagesError().error());
  c.responses_.ReplaceOutput(begin, *copy);
  if (c.responses_.output_is_copied()) c.output_charge_.reset();
  if (c.responses_.has_output()) c.GuardPinnedOutput();
}

// An answer that took longer than a connection may idle is still to be written when it is ready.
TimePoint Connection::last_active() const {
  return std::max({reader_.last_read(), last_answer_, last_write_});
}

std::chrono::milliseconds Connection::idle_max() const {
  const std::chrono::milliseconds known = services_.limits.idle_max;
  if (is_authenticated()) return known;
  if (known.count() >= 0 && known < limits::kAuthenticationMax) return known;
  return limits::kAuthenticationMax;
}

void Connection::ArmIdleTimer() {
  const std::chrono::milliseconds idle_max = this->idle_max();
  // A request that is being served for long is not idleness: look again after as long.
  const TimePoint now = std::chrono::steady_clock::now();
  const TimePoint since = in_flight_.empty() ? last_active() : now;
  const TimePoint idle_at = idle_max.count() < 0 ? TimePoint::max() : since + idle_max;
  idle_timer_.expires_at(is_authenticated() ? std::min(idle_at, now + limits::kEndedInputMax)
                                            : opened_ + idle_max);
  idle_timer_.async_wait([self = shared_from_this()](boost::system::error_code error) {
    if (!error) self->CloseIfIdle();
  });
}

void Connection::CloseIfIdle() {
  if (retired_) return;  // the timer is about that now
  if (!is_authenticated()) {
    VLOG(1) << "closing a connection that has not authenticated in time peer=" << peer_;
    return Close(CloseReason::kIdle);
  }
  const auto idle_for = std::chrono::steady_clock::now() - last_active();
  if (in_flight_.empty() && idle_max().count() >= 0 && idle_for >= idle_max()) {
    VLOG(1) << "closing an idle connection peer=" << peer_;
    Close(CloseReason::kIdle);
  } else if (!in_flight_.empty() && !needs_no_responses_ && idle_for >= limits::kEndedInputMax &&
             info_.presence->HasLeft(idle_for)) {
    Close(CloseReason::kPeer);  // ReadLoop does not see that while its next request waits
  } else if (!closed_) {
    ArmIdleTimer();
  }
}

}  // namespace gneiss::server
