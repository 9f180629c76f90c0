// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <openssl/types.h>

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "protocol/base/result.h"
#include "protocol/wire/reader.h"
#include "protocol/wire/writer.h"

namespace gneiss::bench {

// Any error ends the process with status 1: a run with errors has no valid figures.
[[noreturn]] void Abort(std::string_view what);
void RequireNoError(std::int16_t error_code, std::string_view api);

template <class T>
T ValueOf(Result<T> result) {
  if (!result.has_value()) Abort(result.error().detail);
  return std::move(*result);
}

struct Endpoint {
  std::string host;
  std::string port;
  std::string ca_file;  // empty: plaintext; else TLS, with a certificate that this CA has signed
};

std::string RequestFrame(std::int16_t api_key, std::int16_t version, std::string_view body);

// Every API is used in its first flexible version, which Kafka has had since 2.8.
template <class Request>
std::string RequestFrame(const Request& request) {
  return RequestFrame(Request::kApiKey, Request::kFirstFlexible,
                      ValueOf(wire::EncodeToString(request, Request::kFirstFlexible)));
}

// Connection is a blocking connection to one broker. Threads: one at a time.
class Connection {
 public:
  explicit Connection(const Endpoint& endpoint);
  Connection(const Connection&) = delete;
  Connection& operator=(const Connection&) = delete;
  ~Connection();

  int descriptor() const { return descriptor_; }

  // Allocates and touches the receive buffer before the measured time begins.
  void ReserveBuffer(std::size_t bytes) { buffer_.resize(std::max(buffer_.size(), bytes)); }

  void Send(std::string_view frame);

  // The records of a response point into the receive buffer and are valid until the next call.
  template <class Response>
  Response Receive() {
    wire::Reader body = ReceiveBody();
    return ValueOf(Response::Decode(body, Response::kFirstFlexible));
  }

  // For a request that is repeated. Null, without decoding, if the response equals the `last` one.
  template <class Response>
  std::optional<Response> ReceiveIfChanged(std::string& last) {
    wire::Reader body = ReceiveBody();
    const std::string_view frame = AsText(std::span(buffer_).first(consumed_));
    if (frame == last) return std::nullopt;
    last = frame;
    return ValueOf(Response::Decode(body, Response::kFirstFlexible));
  }

  template <class Response, class Request>
  Response Call(const Request& request) {
    Send(RequestFrame(request));
    return Receive<Response>();
  }

 private:
  void StartTls(const std::string& ca_file);
  wire::Reader ReceiveBody();
  void FillBuffer(std::size_t bytes);

  int descriptor_ = -1;
  SSL* tls_ = nullptr;
  std::vector<std::byte> buffer_;
  std::size_t filled_ = 0;
  std::size_t consumed_ = 0;  // the size of the last response, which is at the front of buffer_
};

}  // namespace gneiss::bench
