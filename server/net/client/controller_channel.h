// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <chrono>
#include <cstdint>
#include <functional>
#include <memory>
#include <utility>

#include "protocol/base/clock.h"
#include "protocol/base/mutex.h"
#include "protocol/base/result.h"
#include "protocol/error_codes.h"
#include "protocol/messages/error_codes_of.h"
#include "server/net/client/active_controller.h"
#include "server/net/client/peer_connection.h"

namespace gneiss::server {

// ControllerChannel carries calls to the active controller, whichever that is: it is looked for
// anew when it has changed or does not answer. Nobody waits for a silent one when another leads.
// Threads: one at a time, but for Stop.
class ControllerChannel {
 public:
  // `quorum` outlives the channel.
  ControllerChannel(ActiveController& quorum, PeerOptions options)
      : quorum_(quorum), options_(std::move(options)) {}

  // Whether a call may be made again of which nobody knows if it has had its effect.
  enum class Repeat { kYes, kNo };

  // The answer of the active controller, which may have an error in it. Errors of the call: those
  // of PeerConnection; kTimedOut when no controller has answered in time; kShuttingDown.
  template <class Response, class Request>
  Result<Response> Call(const Request& request, std::chrono::milliseconds time_max,
                        Repeat repeat = Repeat::kYes) {
    GNEISS_ASSIGN_OR_RETURN(auto decoded, Deliver<Response>(request, time_max, repeat));
    return std::move(decoded.response);
  }
  template <client::TypedCall C>
  Result<typename C::Reply> Call(const C& call, std::chrono::milliseconds time_max,
                                 Repeat repeat = Repeat::kYes) {
    GNEISS_ASSIGN_OR_RETURN(auto decoded, Deliver<typename C::Response>(call, time_max, repeat));
    return call.Read(std::move(decoded.response), decoded.version);
  }

  // Ends the call under way and refuses later ones. Any thread.
  void Stop() EXCLUDES(mutex_);

  // The answer shows that this controller does not lead, which its error code does not say.
  void Disconnect() EXCLUDES(mutex_);

  // Whether the other side has closed the connection, or is no longer the active controller.
  bool IsStale() const EXCLUDES(mutex_);

  // The id of the controller that the last call went to.
  BrokerId controller() const { return controller_; }
  // What it serves; null if the connection is lost. As long as no other call is made.
  const protocol::ApiVersionsResponse* versions() const EXCLUDES(mutex_) {
    const MutexLock lock(mutex_);
    return connection_ == nullptr ? nullptr : &connection_->versions();
  }

 private:
  // The answer of one that does not lead, which has this code wherever there is place for one.
  template <class Response>
  static bool IsOfAnother(const Response& response) {
    bool is_of_another = false;
    protocol::ErrorCodesOf<Response>::ForEach(response, [&](std::int16_t code) {
      is_of_another = is_of_another || code == ToWire(protocol::ErrorCode::kNotController);
    });
    return is_of_another;
  }
  template <class Response, class Request>
  Result<client::Channel::Decoded<Response>> Deliver(const Request& request,
                                                     std::chrono::milliseconds time_max,
                                                     Repeat repeat) {
    client::Channel::Decoded<Response> decoded;
    const auto is_of_another = [&decoded] { return IsOfAnother(decoded.response); };
    GNEISS_RETURN_IF_ERROR(Exchange(client::Outgoing::Of(request, client::kAnyVersion),
                                    std::ref(decoded), is_of_another,
                                    Clock::System().Now() + time_max, repeat));
    return decoded;
  }
  Status Exchange(const client::Outgoing& request, const client::Decoder& decode,
                  const std::function<bool()>& is_of_another, TimePoint deadline, Repeat repeat);
  Result<PeerConnection*> Connect(TimePoint deadline) EXCLUDES(mutex_);

  ActiveController& quorum_;
  const PeerOptions options_;
  BrokerId controller_{-1};
  mutable Mutex mutex_;  // guards the pointer against Stop; the connection is the caller's
  std::unique_ptr<PeerConnection> connection_ GUARDED_BY(mutex_);
  bool stopped_ GUARDED_BY(mutex_) = false;
};

}  // namespace gneiss::server
