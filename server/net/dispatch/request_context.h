// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <atomic>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>

#include <boost/asio/any_io_executor.hpp>

#include "protocol/api_keys.h"
#include "protocol/base/clock.h"
#include "protocol/base/shared_bytes.h"
#include "protocol/base/uuid.h"
#include "server/base/principal.h"
#include "server/base/security_protocol.h"
#include "server/net/dispatch/api_server.h"

namespace gneiss::server {

class ClientPresence;
class ColdReads;
class LoopMetrics;
class ResponseAccount;
class SaslSession;

using protocol::ApiKey;

struct Endpoint {
  std::string host;
  std::uint16_t port = 0;
};

// The number of this process's newest connection.
inline std::atomic<std::uint64_t>& ConnectionNumbers() {
  static std::atomic<std::uint64_t> newest = 0;
  return newest;
}

// A digest of an OffsetCommit without a member, by which the audit log tells resets from progress.
struct MemberlessCommit {
  TimePoint time{};
  std::size_t group_hash = 0, partitions_hash = 0;
  std::uint64_t offset_sum = 0;
};

// What is known of a connection, and does not change once it is.
struct ConnectionInfo {
  std::string listener;  // name of the listener that accepted it
  SecurityProtocol protocol = SecurityProtocol::kPlaintext;
  Principal principal;               // whom the client has proved to be
  std::string client_host;           // the peer's address, as groups record it
  std::uint16_t client_port = 0;     // and its port
  Endpoint advertised;               // where this client is told to find this broker
  std::string client_software_name;  // from ApiVersions v3+
  std::string client_software_version;
  Uuid client_instance;         // the one that it pushes metrics for (KIP-714); zero: none yet
  bool is_replica = false;      // it has fetched as a follower
  bool fetches_little = false;  // its last Fetch had a small response
  // Both are null for a request from within the process.
  std::shared_ptr<ClientPresence> presence{};
  std::shared_ptr<ResponseAccount> response_account{};
  std::shared_ptr<ColdReads> cold_reads{};  // null until a fetch needs a disk
  std::uint64_t number = 0;                 // in the order of accept; 0 within the process
  MemberlessCommit last_commit{};
};

enum class RequestOrigin {
  kDirect,
  kForwarded,          // by a broker, in an Envelope
  kForwardedForToken,  // likewise, and the client has authenticated with a delegation token
  kBroker,             // the broker's own work, such as a seed: ACLs do not apply
};

// RequestContext is one request on its way through its handler. It lives until the response has
// been queued. Threads: the loop that the handler runs on, which is its connection's or, for large
// requests, a work loop.
class RequestContext {
 public:
  virtual ~RequestContext() = default;

  virtual ApiKey api_key() const = 0;
  virtual std::int16_t version() const = 0;
  virtual const std::string& client_id() const = 0;  // "" when null
  virtual const ConnectionInfo& connection() const = 0;
  // Who asks: whom ACLs and quotas bind.
  const Principal& principal() const { return connection().principal; }
  virtual ConnectionInfo& mutable_connection() = 0;  // ApiVersions notes the client's software
  // How the client logs in; null where the listener's protocol has no SASL.
  virtual SaslSession* sasl() { return nullptr; }
  virtual RequestOrigin origin() const { return RequestOrigin::kDirect; }
  // Expires once the connection is closed and its requests have ended.
  virtual std::weak_ptr<const void> connection_lifetime() const { return {}; }
  virtual TimePoint received_at() const = 0;
  virtual std::size_t frame_bytes() const = 0;  // of the request, without its size prefix
  virtual boost::asio::any_io_executor executor() const = 0;  // the handler's loop
  virtual ApiServer& server() const = 0;
  // REQUIRES: the request came by a broker's listener.
  Broker& broker() const { return *server().AsBroker(); }
  virtual LoopMetrics& metrics() const = 0;  // the loop's
  // The response carries this error, which is counted for the API.
  virtual void CountError(std::int16_t code) = 0;

  // The order of this request's effects is fixed: a following Produce of the same connection may
  // be taken up before this one is answered. Called by Produce after its batches are enqueued.
  virtual void LetNextBegin() = 0;

  // Counts the request's memory for a log directory as long as the result lives, which is null for
  // a small request. Nothing: the directory is stalled, and has no memory left.
  using LogDirHold = std::optional<std::shared_ptr<const void>>;
  virtual LogDirHold HoldForLogDir(int /*index*/) { return nullptr; }

  // This request gets no response (Produce with acks=0).
  virtual void SuppressResponse() = 0;
  // Closes the connection once the handler returns; its response is not sent. One log line.
  virtual void CloseConnection(std::string reason) = 0;
  // The same once the response is sent.
  virtual void CloseAfterResponse(std::string reason) = 0;

  // The client has used more than its quota and is to pause: its response says so, and goes out at
  // once, but no further request of the connection is taken up before. The longest pause counts.
  virtual void Pause(std::chrono::milliseconds time) = 0;
  virtual std::chrono::milliseconds pause() const = 0;
  // For how long threads have worked for this request: the loop until the handler first waited, and
  // what was added. Told once, so that nobody pays twice.
  virtual std::optional<std::chrono::nanoseconds> TakeThreadTime() = 0;
  // Work on another thread. May be called there while the handler waits for it.
  virtual void AddThreadTime(std::chrono::nanoseconds time) = 0;

  // True once the peer is gone or the broker stops: a parked fetch may stop.
  virtual bool closed() const = 0;
  // `wake` runs once, on the loop, when closed() becomes true (at once if it is already); an empty
  // function takes it back. At most one at a time. It is dropped, unrun, when the handler returns.
  // A handler that parks must set it: a clean stop waits for every request.
  virtual void OnClose(std::move_only_function<void()> wake) = 0;

  // What is asked for takes longer than an event loop can be kept from its other connections. True:
  // the handler is to return at once; what it returns is dropped, and it is called again with the
  // same request upon a work loop. So it must not have changed anything yet. False: it is to go on,
  // since it is there, or there are no work loops. Handlers count by LoopShare.
  virtual bool LeaveLoop() { return false; }
  virtual bool has_left_loop() const { return false; }  // LeaveLoop() was true
};

}  // namespace gneiss::server
