// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <utility>

#include "server/net/counters/loop_metrics.h"
#include "server/net/dispatch/broker.h"
#include "server/net/dispatch/request_context.h"

namespace gneiss::server::testing {

// FakeRequest is a request without a connection, for calling a handler or a part of one by itself.
// Threads: its loop only.
class FakeRequest final : public RequestContext {
 public:
  // Without a broker nobody may ask for it.
  FakeRequest(boost::asio::any_io_executor loop, ApiKey api_key, std::int16_t version,
              Broker* broker = nullptr)
      : loop_(std::move(loop)), api_key_(api_key), version_(version), broker_(broker) {}

  // The client goes.
  void Close() {
    closed_ = true;
    if (on_close_) std::exchange(on_close_, {})();
  }

  ApiKey api_key() const override { return api_key_; }
  std::int16_t version() const override { return version_; }
  const std::string& client_id() const override { return client_id_; }
  const ConnectionInfo& connection() const override { return connection_; }
  ConnectionInfo& mutable_connection() override { return connection_; }
  TimePoint received_at() const override { return {}; }
  std::size_t frame_bytes() const override { return 0; }
  boost::asio::any_io_executor executor() const override { return loop_; }
  ApiServer& server() const override { return *broker_; }
  LoopMetrics& metrics() const override { return metrics_; }
  void CountError(std::int16_t) override {}
  void LetNextBegin() override {}
  void SuppressResponse() override {}
  void CloseConnection(std::string) override {}
  void CloseAfterResponse(std::string) override {}
  void Pause(std::chrono::milliseconds) override {}
  std::chrono::milliseconds pause() const override { return {}; }
  std::optional<std::chrono::nanoseconds> TakeThreadTime() override { return {}; }
  void AddThreadTime(std::chrono::nanoseconds) override {}
  bool closed() const override { return closed_; }
  void OnClose(std::move_only_function<void()> wake) override { on_close_ = std::move(wake); }

 private:
  const boost::asio::any_io_executor loop_;
  const ApiKey api_key_;
  const std::int16_t version_;
  Broker* const broker_;
  const std::string client_id_;
  ConnectionInfo connection_;
  mutable LoopMetrics metrics_{{}};
  bool closed_ = false;
  std::move_only_function<void()> on_close_;
};

}  // namespace gneiss::server::testing
