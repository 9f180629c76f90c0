// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <algorithm>
#include <string>
#include <utility>

#include "protocol/error_codes.h"
#include "protocol/frame.h"
#include "server/net/dispatch/request_context.h"

namespace gneiss::server {

// ForwardedRequest is the request in an Envelope, as its handler sees it. Other clients share the
// broker's connection, so this one can neither throttle nor close it.
// Threads: the loop of the envelope's handler.
class ForwardedRequest final : public RequestContext {
 public:
  ForwardedRequest(RequestContext& envelope, const protocol::FrameHeader& header,
                   ConnectionInfo client, RequestOrigin origin)
      : envelope_(envelope),
        api_key_(static_cast<ApiKey>(header.api_key)),
        version_(header.api_version),
        client_id_(header.client_id.value_or("")),
        client_(std::move(client)),
        origin_(origin) {}

  // What the envelope reports in place of the response; kNone: nothing.
  protocol::ErrorCode envelope_error() const { return envelope_error_; }

  ApiKey api_key() const override { return api_key_; }
  std::int16_t version() const override { return version_; }
  const std::string& client_id() const override { return client_id_; }
  const ConnectionInfo& connection() const override { return client_; }
  ConnectionInfo& mutable_connection() override { return client_; }
  RequestOrigin origin() const override { return origin_; }
  TimePoint received_at() const override { return envelope_.received_at(); }
  std::size_t frame_bytes() const override { return envelope_.frame_bytes(); }
  boost::asio::any_io_executor executor() const override { return envelope_.executor(); }
  ApiServer& server() const override { return envelope_.server(); }
  LoopMetrics& metrics() const override { return envelope_.metrics(); }
  // The broker, not its client, has to find the new active controller.
  void CountError(std::int16_t code) override {
    using enum protocol::ErrorCode;
    if (server().AsBroker() == nullptr &&
        (code == ToWire(kNotController) || code == ToWire(kNotLeaderOrFollower))) {
      envelope_error_ = kNotController;
    } else {
      envelope_.CountError(code);
    }
  }
  void LetNextBegin() override {}
  void SuppressResponse() override {}
  void CloseConnection(std::string /*reason*/) override {
    envelope_error_ = protocol::ErrorCode::kInvalidRequest;
  }
  void CloseAfterResponse(std::string /*reason*/) override {}
  void Pause(std::chrono::milliseconds time) override { pause_ = std::max(pause_, time); }
  std::chrono::milliseconds pause() const override { return pause_; }
  std::optional<std::chrono::nanoseconds> TakeThreadTime() override { return std::nullopt; }
  void AddThreadTime(std::chrono::nanoseconds time) override { envelope_.AddThreadTime(time); }
  bool closed() const override { return envelope_.closed(); }
  void OnClose(std::move_only_function<void()> wake) override {
    envelope_.OnClose(std::move(wake));
  }
  bool LeaveLoop() override { return envelope_.LeaveLoop(); }
  bool has_left_loop() const override { return envelope_.has_left_loop(); }

 private:
  RequestContext& envelope_;
  const ApiKey api_key_;
  const std::int16_t version_;
  const std::string client_id_;
  ConnectionInfo client_;
  const RequestOrigin origin_;
  std::chrono::milliseconds pause_{0};
  protocol::ErrorCode envelope_error_ = protocol::ErrorCode::kNone;
};

}  // namespace gneiss::server
