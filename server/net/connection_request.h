// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <algorithm>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <utility>

#include "protocol/frame.h"
#include "protocol/wire/reader.h"
#include "protocol/wire/writer.h"
#include "server/net/connection.h"
#include "server/net/request_time.h"

namespace gneiss::server {

// Connection::Request is one request of a connection, from its frame to its answer.
//
// A small one is served upon the connection's loop. One that is large, or turns out to be, is
// served by WorkLoops; the connection waits for it as for any other.
// Threads: its connection's loop only, except as DetachedRequest says.
class Connection::Request final : public RequestContext {
 public:
  Request(Connection& connection, const ServedApi& api, std::size_t frame_bytes,
          protocol::FrameHeader header, wire::Reader body)
      : connection_(connection),
        api_(api),
        metrics_(connection.metrics_.of(api)),
        frame_bytes_(frame_bytes),
        header_(std::move(header)),
        client_id_(header_.client_id.value_or("")),
        received_at_(connection.services_.clock.Now()),
        body_(std::move(body)) {}
  // It is still among them if something threw.
  ~Request() override {
    pending_.reset();  // it may still use this context
    std::erase(connection_.in_flight_, this);
  }

  ApiKey api_key() const override { return api_.key; }
  std::int16_t version() const override { return header_.api_version; }
  const std::string& client_id() const override { return client_id_; }
  const ConnectionInfo& connection() const override { return connection_.info_; }
  ConnectionInfo& mutable_connection() override { return connection_.info_; }
  SaslSession* sasl() override { return connection_.sasl_.get(); }
  TimePoint received_at() const override { return received_at_; }
  std::size_t frame_bytes() const override { return frame_bytes_; }
  asio::any_io_executor executor() const override { return connection_.socket_.get_executor(); }
  ApiServer& server() const override { return connection_.services_.server; }
  std::weak_ptr<const void> connection_lifetime() const override {
    return connection_.weak_from_this();
  }
  LoopMetrics& metrics() const override { return connection_.metrics_; }
  void CountError(std::int16_t code) override { metrics_.CountError(code); }
  bool closed() const override { return connection_.closed_; }
  void SuppressResponse() override { suppressed_ = true; }
  void CloseConnection(std::string reason) override { close_reason_ = std::move(reason); }
  void CloseAfterResponse(std::string reason) override { last_reason_ = std::move(reason); }
  void LetNextBegin() override;
  LogDirHold HoldForLogDir(int index) override {
    const auto frame = buffer_.lock();
    return frame != nullptr ? connection_.reader_.HoldForLogDir(frame, index) : nullptr;
  }
  void Pause(std::chrono::milliseconds time) override { pause_ = std::max(pause_, time); }
  std::chrono::milliseconds pause() const override { return pause_; }
  std::optional<std::chrono::nanoseconds> TakeThreadTime() override {
    return time_.Take(connection_.services_.clock.Now());
  }
  void AddThreadTime(std::chrono::nanoseconds time) override { time_.Add(time); }
  void OnClose(std::move_only_function<void()> wake) override;
  bool LeaveLoop() override;
  bool has_left_loop() const override { return has_left_loop_; }

  // The connection is closed.
  void Wake() {
    if (auto wake = std::exchange(on_close_, nullptr)) wake();
  }

  const ServedApi& api() const { return api_; }
  bool admitted() const { return admitted_; }
  bool suppressed() const { return suppressed_; }
  const std::optional<std::string>& close_reason() const { return close_reason_; }
  const std::optional<std::string>& last_reason() const { return last_reason_; }
  bool is_served() const { return api_.served.Contains(version()); }  // in this version
  ResponseQueue::Slot slot() const { return slot_; }
  void set_slot(ResponseQueue::Slot slot) { slot_ = slot; }

  // It is its turn now.
  void NoteStart();
  // Its handler waits for something.
  void NoteSuspension() { time_.Suspend(connection_.services_.clock.Now()); }
  void NoteAnswer();
  // Whether it has kept the thread that served it for longer than an event loop can spare.
  bool was_large() const { return was_large_; }

  // Writes the answer. An error closes the connection.
  asio::awaitable<Status> Serve(wire::Writer& out);
  // In place of Serve, if the API can begin it without a coroutine; else null. The request then
  // counts as a task and keeps its connection alive. EncodePending writes the response.
  PendingResponse* TryBegin();
  Status EncodePending(wire::Writer& out);

 private:
  wire::Form form() const;
  void WriteResponseHeader(wire::Writer& out) const;
  bool IsLarge() const;
  // A function of its own, so that small requests need not carry what it keeps.
  asio::awaitable<Status> ServeElsewhere(wire::Writer& out);

  std::optional<LiveTasks::Scope> task_;  // first: the task ends after all that it holds
  std::shared_ptr<Connection> kept_connection_;
  std::unique_ptr<PendingResponse> pending_;
  Connection& connection_;
  const ServedApi& api_;
  ApiMetrics& metrics_;
  const std::size_t frame_bytes_;
  const protocol::FrameHeader header_;
  const std::string client_id_;
  const TimePoint received_at_;
  RequestTime time_;
  std::chrono::milliseconds pause_{0};
  wire::Reader body_;
  const std::weak_ptr<FrameReader::FrameBuffer> buffer_ = connection_.reader_.TakeBuffer();
  ResponseQueue::Slot slot_ = 0;
  bool admitted_ = false;
  bool suppressed_ = false;
  bool has_left_loop_ = false;
  bool was_large_ = false;
  std::optional<std::string> close_reason_;
  std::optional<std::string> last_reason_;  // its response is the last one
  std::move_only_function<void()> on_close_;
};

}  // namespace gneiss::server
