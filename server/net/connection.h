// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <atomic>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include <boost/asio/awaitable.hpp>
#include <boost/asio/ip/tcp.hpp>
#include <boost/asio/steady_timer.hpp>

#include "protocol/base/clock.h"
#include "protocol/base/result.h"
#include "protocol/base/shared_bytes.h"
#include "server/base/limits.h"
#include "server/base/loops/live_tasks.h"
#include "server/base/loops/loop_event.h"
#include "server/base/loops/pause_detector.h"
#include "server/base/response_memory.h"
#include "server/net/complaint_log.h"
#include "server/net/counters/loop_metrics.h"
#include "server/net/dispatch/api_table.h"
#include "server/net/dispatch/request_context.h"
#include "server/net/frame_reader.h"
#include "server/net/memory_budget.h"
#include "server/net/response_queue.h"
#include "server/net/send_buffer.h"
#include "server/security/listener_security.h"
#include "server/security/login_watch.h"
#include "server/security/sasl_session.h"
#include "server/security/tls_stream.h"

namespace gneiss::server {

class WorkLoops;

struct ConnectionLimits {
  std::size_t request_bytes_max = std::size_t{100} << 20;
  std::chrono::milliseconds idle_max{600'000};  // negative: never
  std::chrono::milliseconds response_pinned_max = limits::kResponsePinnedMax;
  std::chrono::milliseconds frame_read_max = limits::kFrameReadMax;
  std::chrono::milliseconds sweep_interval = limits::kSweepInterval;
};

// What all connections of a broker or a controller share. Outlives them.
struct ConnectionServices {
  ApiServer& server;
  Clock& clock;
  std::span<const ServedApi> apis;
  std::shared_ptr<MemoryBudget> request_memory;
  std::shared_ptr<MemoryBudget> response_copy_memory;
  ComplaintLog& complaints;
  LiveTasks& tasks;
  ConnectionLimits limits;
  WorkLoops* work_loops = nullptr;  // null: large requests are served as small ones
  ScramAccounts scram_accounts{};
  std::chrono::milliseconds failed_login_delay{100};
  // While it is true, requests of clients wait, and those of other brokers do not.
  const std::atomic<bool>* serves_peers_only = nullptr;
  const PauseDetector* pause_detector = nullptr;      // after one all requests wait for a moment
  std::shared_ptr<ResponseMemory> response_memory{};  // null: without a bound
  std::shared_ptr<MemoryBudget> replica_request_memory{};  // null: followers share the clients'
};

// Connection serves one client's socket.
//
// ReadLoop takes frames in and starts each request when its turn has come: one at a time, except
// that a Produce may follow Produces whose order is fixed (RequestContext::LetNextBegin). While a
// request runs, one further frame is read ahead, which also notices a peer that goes away. A peer
// that only ends its side is still answered, as by Kafka's brokers.
// WriteLoop sends the answers in the order of the requests. What is wrong with a request, as
// opposed to what it asks for, ends the connection after the answers before it, with one line in
// the log. Threads: its loop only. Kept alive by its coroutines and by whoever has to close it.
class Connection : public std::enable_shared_from_this<Connection> {
 public:
  // `metrics` are those of its loop.
  Connection(asio::ip::tcp::socket socket, ConnectionInfo info, std::string peer,
             const ListenerSecurity& security, const ConnectionServices& services,
             LoopMetrics& metrics);
  ~Connection();

  // `on_closed` is called once, when the socket is closed. REQUIRES: called once.
  void Start(std::function<void(Connection&)> on_closed);
  // Closes the socket at once and wakes everything that waits for it. More than once is fine.
  void Close(CloseReason reason);
  // Takes up no further request, and closes when what is under way is answered, or has had its
  // time.
  void Retire();
  // Since when it holds memory for a large frame that is not complete yet, or that waits for the
  // end of a pause, if it does.
  std::optional<TimePoint> holds_memory_since() const {
    if (input_ended_) return std::nullopt;
    return paused_ ? frame_waits_since_ : reader_.frame_began();
  }
  // Takes it away from one that holds it for too long while others wait.
  void CloseForMemory();
  // Closes it if its client's credentials are revoked or have expired.
  void CloseIfRevoked();

 private:
  class Request;

  // Runs a part of the connection, which closes if that throws: its client would wait for ever.
  void Run(const char* name, asio::awaitable<void> part);
  void StartLoops();
  // Then the connection begins as one in plain text does.
  static asio::awaitable<void> ShakeHands(std::shared_ptr<Connection> self);
  // One step of the handshake, which may take a millisecond for a signature. Meanwhile nobody else
  // may touch TLS or socket.
  static asio::awaitable<Status> Step(std::shared_ptr<Connection> self);
  // Makes a user of the client's certificate.
  Status TakeCertificate();
  static asio::awaitable<void> ReadLoop(std::shared_ptr<Connection> self);
  // Nothing more comes from the peer: returns when the connection is closed.
  static asio::awaitable<void> EndInput(std::shared_ptr<Connection> self);
  static asio::awaitable<void> WriteLoop(std::shared_ptr<Connection> self);
  static asio::awaitable<void> ServeRequest(std::shared_ptr<Connection> self,
                                            std::unique_ptr<Request> request);

  void StartRequest(std::unique_ptr<Request> request);
  void FinishPending(Request& request);
  // Finds out what a frame asks for; an error ends the connection.
  Result<std::unique_ptr<Request>> Identify(SharedBytes frame);
  bool MayStart(const Request& request) const;
  // Looks again after a while.
  bool IsTooEarlyFor(const Request& request);
  // Serves a frame of a login by SaslHandshake v0, which has no header.
  static asio::awaitable<void> ServeBareToken(std::shared_ptr<Connection> self, SharedBytes token);
  // Who is not known yet may send short requests only.
  void LimitFrames();
  void Finish(Request& request, Status served, wire::Writer& out);
  void Answer(const Request& request, wire::Writer& out);
  Result<std::size_t> WriteSome();
  bool TryWriteAll();
  void NoteWritten();
  // Ends the connection in place of an answer, once all earlier answers are sent. `text` is for the
  // log.
  void BreakOff(ResponseQueue::Slot slot, CloseReason reason, const std::string& text);
  // Takes up no further request before the time is over.
  void HoldRequests(std::chrono::milliseconds time);
  // Answers that wait for the socket may keep files and memtables from being given back.
  void GuardPinnedOutput();
  // While a response waits for a slow peer its pages may be evicted. A storage thread reads them.
  static asio::awaitable<void> LoadEvictedOutput(std::shared_ptr<Connection> self);
  void CloseAfterFailedWrite(const Error& error);
  // Verifies mapped fragments, each on a thread of its log directory. False: it is closed.
  static asio::awaitable<bool> LoadPages(std::shared_ptr<Connection> self,
                                         std::vector<Fragment> fragments);
  void JudgeReader();
  bool HoldsScarceMemory() const;
  static asio::awaitable<void> UnpinOutput(std::shared_ptr<Connection> self, Reservation charge);
  bool is_authenticated() const { return is_secure_ && (sasl_ == nullptr || !sasl_->is_unknown()); }
  TimePoint last_active() const;
  std::chrono::milliseconds idle_max() const;
  void ArmIdleTimer();
  void CloseIfIdle();

  const ConnectionServices& services_;
  LoopMetrics& metrics_;
  ConnectionInfo info_;
  const std::string peer_;  // address:port, for the log
  asio::ip::tcp::socket socket_;
  const std::shared_ptr<const TlsContext> tls_context_;
  const std::unique_ptr<TlsStream> tls_;  // null: plain text
  bool is_secure_;                        // no handshake is to come
  bool is_stepping_ = false;              // another thread has TLS and socket
  FrameReader reader_;
  ResponseQueue responses_;
  SendBuffer send_buffer_;
  std::string bulk_lane_;                      // of its first large response
  std::shared_ptr<const void> output_charge_;  // for what it has besides records
  const std::unique_ptr<SaslSession> sasl_;    // null: the listener's protocol has none
  const std::unique_ptr<LoginWatch> login_;    // null: it has neither TLS nor SASL
  std::function<void(Connection&)> on_closed_;
  std::vector<Request*> in_flight_;  // started, not answered
  std::size_t unadmitted_ = 0;       // of those, the ones that no Produce may pass
  // Its last request took long, as the next will, however small it looks: a fetch session may have
  // any number of partitions.
  const ServedApi* large_api_ = nullptr;
  bool closed_ = false;
  bool is_replica_ = false;          // as in info_, which a work loop may be changing
  bool needs_no_responses_ = false;  // it has used acks=0, so its requests outlive its client
  bool retired_ = false;
  bool input_ended_ = false;
  bool has_last_response_ = false;                    // nothing is served after it
  bool paused_ = false;                               // its client is beyond a quota
  std::optional<TimePoint> frame_waits_since_;        // if it is a large one
  std::unique_ptr<asio::steady_timer> pause_timer_;   // few connections ever need it
  CloseReason break_off_ = CloseReason::kBadRequest;  // once closing() is to come true
  LoopEvent turn_;         // ReadLoop waits: a request was answered or admitted, output was written
  LoopEvent output_;       // WriteLoop waits: there is something to write, or to close
  TimePoint last_answer_;  // that was ready to be written
  TimePoint last_write_;
  const TimePoint opened_ = std::chrono::steady_clock::now();
  asio::steady_timer idle_timer_;
  asio::steady_timer pinned_timer_;
  bool output_guarded_ = false;    // pinned_timer_ runs, or a copy is being made
  std::uint64_t taken_bytes_ = 0;  // by the peer, when pinned_timer_ was set
  int stalled_periods_ = 0;        // of pinned_timer_, one after the other
};

}  // namespace gneiss::server
