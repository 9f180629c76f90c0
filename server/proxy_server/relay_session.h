// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <functional>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <utility>

#include "protocol/base/clock.h"
#include "protocol/base/result.h"
#include "server/net/counters/loop_metrics.h"
#include "server/proxy_server/frame_stream.h"
#include "server/proxy_server/handshake_observer.h"
#include "server/proxy_server/request_log.h"
#include "server/proxy_server/rewrite.h"

namespace gneiss::server::proxy {

// Why the rest of the input cannot be relayed yet.
enum class Need : std::uint8_t {
  kInput,
  kResponse,  // to an earlier request
  kOwner,     // it begins with a request that `admit` has held back
};

// RelaySession is the protocol of one relayed connection, without I/O. It follows the frames in
// both directions as their bytes pass, pairs responses with requests, and rewrites addresses. After
// an error, send the output and close. Threads: its loop.
class RelaySession {
 public:
  static constexpr std::size_t kInFlightMax = 1024;
  static constexpr std::size_t kLoggedInFlightMax = 32;  // each has its topics' names
  // A response with records is read whole up to this size, and streams above it.
  static constexpr std::size_t kSmallResponseBytes = std::size_t{32} << 10;
  // The brokers at the start of a Metadata response, or the endpoints at the end of another.
  static constexpr std::size_t kAddressBytesMax = std::size_t{256} << 10;
  // So much is awaited of a request that is observed or refused.
  static constexpr std::size_t kSmallRequestBytes = std::size_t{8} << 10;
  // The other responses that are rewritten.
  static constexpr std::size_t kWholeResponseBytesMax = std::size_t{16} << 20;

  struct Parts {
    // Whether to relay a request now. It is asked again for one that it has held back.
    std::function<Result<bool>(const RequestHead&)> admit;
    Advertise advertise;
    LoopMetrics& metrics;
    std::size_t request_bytes_max;
    bool is_read_only = false;
    RequestLog* log = nullptr;
    std::string client{};  // its address
  };
  explicit RelaySession(Parts parts) : parts_(std::move(parts)) {}

  // What is left of `in` has to begin the next input of its direction.
  Result<Need> OnRequests(Input& in, Output& out, TimePoint now);
  Result<Need> OnResponses(Input& in, Output& out, TimePoint now);
  // The connection has ended: accounts for the requests without a response.
  void End(TimePoint now);

  // Logs a request that is not relayed, by what has arrived of it. `outcome` says why.
  // REQUIRES: `admit` has held it back.
  void LogUnrelayed(std::span<const std::byte> frame, LoggedRequest outcome);
  std::unexpected<Error> Refuse(std::span<const std::byte> frame, Error error);  // likewise

  FrameStream& requests() { return requests_; }
  FrameStream& responses() { return responses_; }
  bool is_idle() const { return in_flight_.empty() && !responses_.is_open(); }
  // Upstream has accepted a SaslHandshake, so it serves nothing until the client has authenticated.
  bool has_begun_sasl() const { return has_begun_sasl_; }
  const std::string& client() const { return parts_.client; }
  void set_upstream(std::string address) { upstream_ = std::move(address); }
  void set_user(std::string user) { user_ = std::move(user); }  // whom the proxy has authenticated
  void set_next_fault(std::string_view action) { next_fault_ = action; }
  const HandshakeObserver& handshake() const { return handshake_; }

 private:
  struct Call {
    const RelayedApi* api = nullptr;  // null: a SASL token without a header
    std::int16_t version = 0;
    std::int32_t correlation_id = 0;
    Rewrite rewrite = Rewrite::kNothing;
    bool has_response = true;
    std::uint8_t resource_type = 0;  // of the resource that is passing
    TimePoint began{};
    std::unique_ptr<LoggedRequest> logged{};
  };

  // None: the frame is open.
  Result<std::optional<Need>> OpenRequest(Input& in, Output& out, TimePoint now);
  Result<std::optional<Need>> OpenCall(Input& in, Output& out, std::size_t bytes);
  bool IsBareToken(Input frame) const;
  const wire::ScanStep* BeginCall(const RequestHead& head);
  void Log(Call& call);
  // These return false if they need more input.
  bool ScanRequest(Input& in, Output& out);
  Result<bool> OpenResponse(Input& in, Output& out);
  Result<bool> OpenResponseTo(Call& call, std::size_t bytes, Input& in, Output& out);
  Result<bool> ScanResponse(Input& in, Output& out, std::byte* unsent_size);
  void Note(const wire::Scanner::Field& field, Call& call);
  void Complete(Call& call, std::optional<std::size_t> response_bytes, TimePoint now);

  const Parts parts_;
  std::string upstream_;
  std::string user_;
  std::string_view next_fault_;
  HandshakeObserver handshake_;
  FrameStream requests_;
  FrameStream responses_;
  Call passing_;  // the open request
  std::deque<Call> in_flight_;
  wire::FieldRole tail_ = wire::FieldRole::kNone;  // the open response has reached its endpoints
  std::string last_topic_;                         // of the open Metadata response

  bool has_begun_sasl_ = false;
  // After SaslHandshake v0, both sides send tokens without headers.
  enum class Tokens : std::uint8_t { kNone, kFirst, kMore } tokens_ = Tokens::kNone;
  bool awaits_token_ = false;
  bool is_unpaired_response_ = false;
  bool has_sent_without_acks_ = false;
};

}  // namespace gneiss::server::proxy
