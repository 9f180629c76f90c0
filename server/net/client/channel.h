// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <functional>
#include <optional>
#include <string_view>
#include <utility>
#include "protocol/base/result.h"
#include "protocol/wire/reader.h"
#include "protocol/wire/writer.h"
#include "server/net/client/calls/typed_call.h"

namespace gneiss::client {

// An API, and the versions in which a request can be sent.
struct Api {
  std::int16_t key;
  std::string_view request_name;
  std::int16_t version_min;
  std::int16_t version_max;
  std::int16_t first_flexible;

  template <class Request>
  static Api Of(std::int16_t max) {
    return {Request::kApiKey, Request::kName, Request::kMinVersion,
            std::min(max, Request::kMaxVersion), Request::kFirstFlexible};
  }
};

// A request without its type, for the implementations of Channel. It borrows the request.
struct Outgoing {
  Api api;
  std::function<Status(wire::Writer&, std::int16_t version)> encode;
  bool has_response = true;
  std::optional<std::string_view> client_id{};  // none: the connection's

  template <class Request>
  static Outgoing Of(const Request& request, std::int16_t version_max) {
    Outgoing outgoing{};
    if constexpr (TypedCall<Request>) {
      outgoing.api =
          Api::Of<typename Request::Request>(std::min(version_max, request.version_max()));
      outgoing.encode = [&request](wire::Writer& out, std::int16_t version) {
        return request.Build(version).Encode(out, version);
      };
    } else {
      outgoing.api = Api::Of<Request>(version_max);
      outgoing.encode = [&request](wire::Writer& out, std::int16_t version) {
        return request.Encode(out, version);
      };
    }
    if constexpr (requires { request.acks; }) outgoing.has_response = request.acks != 0;
    return outgoing;
  }
};

// Decodes the body of a response, and returns its throttle time.
using Decoder =
    std::function<Result<std::chrono::milliseconds>(wire::Reader&, std::int16_t version)>;

// Channel sends requests to one broker, in this process or over a socket: see "Sending a request"
// in docs/architecture.md. A call blocks, uses the highest version that both sides support, and is
// not repeated (retry.h does that).
//
// Kafka's error codes are in the response. An error of the call means that there is none, and the
// request may have had its effect; only kUnsupportedVersion means that it has not.
class Channel {
 public:
  virtual ~Channel() = default;

  template <TypedCall C>
  Result<typename C::Reply> Call(const C& call, std::int16_t version_max = kAnyVersion) {
    Decoded<typename C::Response> decoded;
    GNEISS_RETURN_IF_ERROR(Exchange(Outgoing::Of(call, version_max), std::ref(decoded)));
    return call.Read(std::move(decoded.response), decoded.version);
  }
  // For an API without a typed call, and to pass a client's request on.
  template <class Response, class Request>
  Result<Response> Call(const Request& request, std::int16_t version_max = kAnyVersion) {
    Decoded<Response> decoded;
    GNEISS_RETURN_IF_ERROR(Exchange(Outgoing::Of(request, version_max), std::ref(decoded)));
    return std::move(decoded.response);
  }

  virtual Status Exchange(const Outgoing& request, const Decoder& decode) = 0;

  // A Decoder that keeps the response.
  template <class Response>
  struct Decoded {
    Result<std::chrono::milliseconds> operator()(wire::Reader& in, std::int16_t sent_version) {
      version = sent_version;
      GNEISS_ASSIGN_OR_RETURN(response, Response::Decode(in, version));
      if (in.remaining() != 0) return Fail(Errc::kMalformed, "bytes are left after the response");
      if constexpr (requires { response.throttle_time_ms; }) {
        return std::chrono::milliseconds(response.throttle_time_ms);
      }
      return std::chrono::milliseconds(0);
    }

    Response response{};
    std::int16_t version = 0;
  };
};

// A Channel with several requests in flight. Responses arrive in the order of the requests.
class PipelinedChannel : public Channel {
 public:
  // A typed call or a plain request. A Produce with acks=0 has no response to receive.
  template <class Request>
  Status Send(const Request& request, std::int16_t version_max = kAnyVersion) {
    return SendRequest(Outgoing::Of(request, version_max));
  }
  template <TypedCall C>
  Result<typename C::Reply> Receive(const C& call) {
    Decoded<typename C::Response> decoded;
    GNEISS_RETURN_IF_ERROR(ReceiveResponse(std::ref(decoded)));
    return call.Read(std::move(decoded.response), decoded.version);
  }
  template <class Response>
  Result<Response> Receive() {
    Decoded<Response> decoded;
    GNEISS_RETURN_IF_ERROR(ReceiveResponse(std::ref(decoded)));
    return std::move(decoded.response);
  }

  // REQUIRES: no request is in flight.
  Status Exchange(const Outgoing& request, const Decoder& decode) final {
    GNEISS_RETURN_IF_ERROR(SendRequest(request));
    return ReceiveResponse(decode);
  }
  virtual Status SendRequest(const Outgoing& request) = 0;
  virtual Status ReceiveResponse(const Decoder& decode) = 0;
};

// What To(broker) of a client of many brokers returns. That client outlives it.
class Route final : public Channel {
 public:
  using Function = std::function<Status(const Outgoing&, const Decoder&)>;
  explicit Route(Function exchange) : exchange_(std::move(exchange)) {}

  Status Exchange(const Outgoing& request, const Decoder& decode) override {
    return exchange_(request, decode);
  }

 private:
  Function exchange_;
};

}  // namespace gneiss::client
