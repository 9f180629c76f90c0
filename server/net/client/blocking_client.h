// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <atomic>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <utility>

#include <sys/types.h>

#include "protocol/base/result.h"
#include "protocol/base/shared_bytes.h"
#include "protocol/frame.h"
#include "protocol/wire/reader.h"
#include "protocol/wire/writer.h"
#include "server/base/host_port.h"
#include "server/net/client/channel.h"

namespace gneiss::server {

class Interrupter;
struct Route;

struct ByteCounts {
  std::atomic<std::uint64_t> sent = 0;
  std::atomic<std::uint64_t> received = 0;
};

// Marks a connection to another cluster, which is not trusted and may be behind a slow network:
// responses are limited in size, and timeouts count from the last byte that moved.
struct RemoteOptions {
  Interrupter& interrupter;
  ByteCounts& bytes;
  const Route* route = nullptr;  // null: directly
};
inline constexpr std::int32_t kRemoteResponseBytesMax = 256 << 20;

// BlockingClient is the socket below a PeerConnection: frames and timeouts. Only the handshake
// (secure_client.h) and tests, which choose versions or send invalid bytes, make calls with it.
// Errors: kTimedOut when the deadline passes, kShuttingDown when the peer has closed.
// Threads: one at a time.
class BlockingClient {
 public:
  // What the bytes go through on their way to the socket, such as TLS. Its functions return what
  // ::send and ::recv do on a socket that does not block.
  class Channel {
   public:
    virtual ~Channel() = default;
    virtual ssize_t Send(std::span<const std::byte> bytes) = 0;
    virtual ssize_t Receive(std::span<std::byte> into) = 0;
    virtual bool HasBufferedInput() const = 0;
  };

  // `remote`, if any, outlives the client.
  static Result<BlockingClient> Connect(const std::string& host, std::uint16_t port,
                                        std::chrono::milliseconds timeout,
                                        const RemoteOptions* remote = nullptr);
  BlockingClient(BlockingClient&& other) noexcept;
  BlockingClient& operator=(BlockingClient&& other) noexcept;
  ~BlockingClient();

  // How long each following call waits for progress: for a response, or 64 KiB of a longer one.
  void set_timeout(std::chrono::milliseconds timeout) { timeout_ = timeout; }
  std::chrono::milliseconds timeout() const { return timeout_; }
  void set_client_id(std::string client_id) { client_id_ = std::move(client_id); }
  void set_channel(std::unique_ptr<Channel> channel) { channel_ = std::move(channel); }
  Channel* channel() const { return channel_.get(); }

  // One request and its answer.
  template <class Request, class Response>
  Result<Response> Call(const Request& request, std::int16_t version) {
    GNEISS_RETURN_IF_ERROR(Send(request, version));
    GNEISS_ASSIGN_OR_RETURN(Response response, Receive<Response>(version));
    GNEISS_RETURN_IF_ERROR(CheckCorrelationId(sent_correlation_id_));
    return response;
  }

  // The halves of Call, for pipelining: answers come in the order of the requests.
  template <class Request>
  Status Send(const Request& request, std::int16_t version) {
    GNEISS_ASSIGN_OR_RETURN(const std::string frame,
                            Encode(client::Outgoing::Of(request, version), version));
    return SendRaw(AsBytes(frame));
  }
  template <class Response>
  Result<Response> Receive(std::int16_t version) {
    GNEISS_ASSIGN_OR_RETURN(
        wire::Reader in,
        ReceiveBody(Response::kApiKey, wire::FormOf(version, Response::kFirstFlexible)));
    GNEISS_ASSIGN_OR_RETURN(Response response, Response::Decode(in, version));
    if (in.remaining() != 0) return Fail(Errc::kMalformed, "bytes are left after the response");
    return response;
  }

  // The whole frame, with the next correlation id.
  Result<std::string> Encode(const client::Outgoing& request, std::int16_t version);
  Result<wire::Reader> ReceiveBody(std::int16_t api_key, wire::Form form);
  Status CheckCorrelationId(std::int32_t expected) const;  // of the last response

  Status SendRaw(std::span<const std::byte> bytes);
  Status ReceiveExactly(std::span<std::byte> into);
  Result<SharedBytes> ReceiveFrame();  // without its size prefix
  // Ok once the peer has closed; anything else it sends meanwhile is dropped.
  Status WaitUntilClosed();

  std::int32_t last_correlation_id() const { return last_correlation_id_; }
  std::int32_t last_sent_correlation_id() const { return sent_correlation_id_; }
  // Whether input is waiting that polling the socket does not show.
  bool HasBufferedInput() const { return channel_ && channel_->HasBufferedInput(); }
  // The peer's name for Kerberos, also if the socket was connected by address.
  const std::string& host() const { return host_; }
  void set_host(std::string host) { host_ = std::move(host); }
  int fd() const { return fd_; }
  const RemoteOptions* remote() const { return remote_; }
  std::optional<HostPort> PeerAddress() const;  // numeric; none if the connection was reset

 private:
  BlockingClient(int fd, std::chrono::milliseconds timeout, const RemoteOptions* remote)
      : fd_(fd), remote_(remote), timeout_(timeout) {}

  Status AwaitSocket(short events, std::chrono::steady_clock::time_point deadline) const;
  // At least one byte.
  Result<std::size_t> ReceiveSome(std::span<std::byte> into,
                                  std::chrono::steady_clock::time_point deadline);

  int fd_ = -1;
  std::string host_;
  const RemoteOptions* remote_ = nullptr;
  std::unique_ptr<Channel> channel_;  // none: the socket itself
  std::chrono::milliseconds timeout_;
  std::string client_id_ = "gneiss";
  std::int32_t sent_correlation_id_ = 0;
  std::int32_t last_correlation_id_ = 0;
};

}  // namespace gneiss::server
