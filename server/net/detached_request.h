// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <utility>

#include <boost/asio/any_io_executor.hpp>
#include <boost/asio/post.hpp>

#include "protocol/base/clock.h"
#include "server/net/counters/loop_metrics.h"
#include "server/net/dispatch/request_context.h"
#include "server/net/request_time.h"

namespace gneiss::server {

// DetachedRequest is a request as its handler sees it on a work loop, away from its connection.
//
// It asks the request on the connection's loop, its origin, for what does not change, and leaves
// there what the handler decides: nobody looks at that before the handler has ended.
// Threads: its work loop only, except Close.
class DetachedRequest final : public RequestContext,
                              public std::enable_shared_from_this<DetachedRequest> {
 public:
  // `metrics` are those of the work loop. The origin outlives the handler, not this object.
  DetachedRequest(RequestContext& origin, const ServedApi& api, boost::asio::any_io_executor loop,
                  LoopMetrics& metrics)
      : origin_(origin), api_(api), loop_(std::move(loop)), metrics_(metrics) {}

  ApiKey api_key() const override { return api_.key; }
  std::int16_t version() const override { return origin_.version(); }
  const std::string& client_id() const override { return origin_.client_id(); }
  const ConnectionInfo& connection() const override { return origin_.connection(); }
  ConnectionInfo& mutable_connection() override { return origin_.mutable_connection(); }
  // To look at: no login begins or ends before this request is answered.
  SaslSession* sasl() override { return origin_.sasl(); }
  TimePoint received_at() const override { return origin_.received_at(); }
  std::size_t frame_bytes() const override { return origin_.frame_bytes(); }
  boost::asio::any_io_executor executor() const override { return loop_; }
  ApiServer& server() const override { return origin_.server(); }
  std::weak_ptr<const void> connection_lifetime() const override {
    return origin_.connection_lifetime();
  }
  LoopMetrics& metrics() const override { return metrics_; }
  void CountError(std::int16_t code) override { metrics_.of(api_).CountError(code); }
  // The request outlives this: its handler ends later, which is told to the same loop.
  void LetNextBegin() override {
    boost::asio::post(origin_.executor(), [&origin = origin_] { origin.LetNextBegin(); });
  }
  LogDirHold HoldForLogDir(int index) override { return origin_.HoldForLogDir(index); }
  void SuppressResponse() override { origin_.SuppressResponse(); }
  void CloseConnection(std::string reason) override { origin_.CloseConnection(std::move(reason)); }
  void CloseAfterResponse(std::string reason) override {
    origin_.CloseAfterResponse(std::move(reason));
  }
  void Pause(std::chrono::milliseconds time) override { origin_.Pause(time); }
  std::chrono::milliseconds pause() const override { return origin_.pause(); }
  std::optional<std::chrono::nanoseconds> TakeThreadTime() override { return time_.Take(Now()); }
  void AddThreadTime(std::chrono::nanoseconds time) override { time_.Add(time); }
  bool closed() const override { return closed_; }
  void OnClose(std::move_only_function<void()> wake) override {
    on_close_ = std::move(wake);
    if (closed_) Wake();
  }

  const ServedApi& api() const { return api_; }
  void NoteStart() { time_.Begin(Now()); }
  void NoteSuspension() { time_.Suspend(Now()); }
  std::chrono::nanoseconds stretch() const { return time_.stretch(Now()); }

  // The connection is closed. Any thread.
  void Close() {
    boost::asio::post(loop_, [self = shared_from_this()] {
      self->closed_ = true;
      self->Wake();
    });
  }

 private:
  static TimePoint Now() { return Clock::System().Now(); }
  void Wake() {
    if (auto wake = std::exchange(on_close_, nullptr)) wake();
  }

  RequestContext& origin_;
  const ServedApi& api_;
  const boost::asio::any_io_executor loop_;
  LoopMetrics& metrics_;
  RequestTime time_;
  bool closed_ = false;
  std::move_only_function<void()> on_close_;
};

}  // namespace gneiss::server
