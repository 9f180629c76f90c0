// SPDX-License-Identifier: Apache-2.0
#include "bench/raw_load/connection.h"

#include <netdb.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <openssl/ssl.h>
#include <sys/socket.h>
#include <unistd.h>

#include <cstdio>
#include <cstdlib>
#include <cstring>

#include "protocol/error_codes.h"
#include "protocol/frame.h"
#include "protocol/messages/metadata.h"

namespace gneiss::bench {
namespace {

constexpr std::size_t kResponseBytesMax = std::size_t{1} << 30;
constexpr std::size_t kInitialBufferBytes = 4096;
constexpr std::size_t kTlsReadAheadBytes = std::size_t{256} << 10;
constexpr timeval kSocketTimeout{.tv_sec = 120, .tv_usec = 0};

}  // namespace

void Abort(std::string_view what) {
  std::fprintf(stderr, "raw_load: %s\n", std::string(what).c_str());
  std::_Exit(1);  // other threads still run
}

void RequireNoError(std::int16_t error_code, std::string_view api) {
  if (error_code == 0) return;
  Abort(std::string(api) + ": " + std::string(ToString(protocol::ErrorCodeFromWire(error_code))));
}

std::string RequestFrame(std::int16_t api_key, std::int16_t version, std::string_view body) {
  wire::Writer out;
  out.WriteInt32(0);
  out.WriteInt16(api_key);
  out.WriteInt16(version);
  out.WriteInt32(0);  // correlation id: responses come in order
  out.WriteString(wire::Form::kClassic, "raw_load");
  out.WriteUnsignedVarint(0);  // no tagged fields
  out.WriteRaw(AsBytes(body));
  out.PatchInt32(0, static_cast<std::int32_t>(out.size() - protocol::kFrameSizeBytes));
  return out.TakeString();
}

Connection::Connection(const Endpoint& endpoint) : buffer_(kInitialBufferBytes) {
  addrinfo hints{};
  hints.ai_family = AF_INET;
  hints.ai_socktype = SOCK_STREAM;
  addrinfo* address = nullptr;
  descriptor_ = socket(AF_INET, SOCK_STREAM, 0);
  if (getaddrinfo(endpoint.host.c_str(), endpoint.port.c_str(), &hints, &address) != 0 ||
      connect(descriptor_, address->ai_addr, address->ai_addrlen) != 0) {
    Abort("cannot connect to " + endpoint.host + ":" + endpoint.port);
  }
  freeaddrinfo(address);
  const int on = 1;
  setsockopt(descriptor_, IPPROTO_TCP, TCP_NODELAY, &on, sizeof on);
  setsockopt(descriptor_, SOL_SOCKET, SO_RCVTIMEO, &kSocketTimeout, sizeof kSocketTimeout);
  setsockopt(descriptor_, SOL_SOCKET, SO_SNDTIMEO, &kSocketTimeout, sizeof kSocketTimeout);
  if (!endpoint.ca_file.empty()) StartTls(endpoint.ca_file);
  // A round trip, so that connections opened in a row do not overflow the broker's accept backlog.
  Call<protocol::MetadataResponse>(protocol::MetadataRequest{});
}

Connection::~Connection() {
  SSL_free(tls_);
  close(descriptor_);
}

void Connection::StartTls(const std::string& ca_file) {
  SSL_CTX* context = SSL_CTX_new(TLS_client_method());
  if (SSL_CTX_load_verify_file(context, ca_file.c_str()) != 1) Abort("cannot read " + ca_file);
  SSL_CTX_set_verify(context, SSL_VERIFY_PEER, nullptr);
  // The Java client's first choice, and the same for all brokers.
  SSL_CTX_set_ciphersuites(context, "TLS_AES_256_GCM_SHA384");
  SSL_CTX_set_read_ahead(context, 1);
  SSL_CTX_set_default_read_buffer_len(context, kTlsReadAheadBytes);
  tls_ = SSL_new(context);
  SSL_CTX_free(context);
  SSL_set_fd(tls_, descriptor_);
  if (SSL_connect(tls_) != 1) Abort("the TLS handshake failed");
}

void Connection::Send(std::string_view frame) {
  while (!frame.empty()) {
    const ssize_t sent = tls_ != nullptr
                             ? SSL_write(tls_, frame.data(), static_cast<int>(frame.size()))
                             : send(descriptor_, frame.data(), frame.size(), MSG_NOSIGNAL);
    if (sent <= 0) Abort("cannot send: the connection was closed or timed out");
    frame.remove_prefix(static_cast<std::size_t>(sent));
  }
}

void Connection::FillBuffer(std::size_t bytes) {
  if (buffer_.size() < bytes) buffer_.resize(bytes + bytes / 16);
  while (filled_ < bytes) {
    std::byte* const into = buffer_.data() + filled_;
    const std::size_t room = buffer_.size() - filled_;
    const ssize_t received = tls_ != nullptr ? SSL_read(tls_, into, static_cast<int>(room))
                                             : recv(descriptor_, into, room, 0);
    if (received <= 0) Abort("no response: the connection was closed or timed out");
    filled_ += static_cast<std::size_t>(received);
  }
}

wire::Reader Connection::ReceiveBody() {
  using protocol::kFrameSizeBytes;
  filled_ -= consumed_;
  std::memmove(buffer_.data(), buffer_.data() + consumed_, filled_);
  FillBuffer(kFrameSizeBytes);
  const std::size_t size = ValueOf(
      protocol::ParseFrameSize(std::span(buffer_).first<kFrameSizeBytes>(), kResponseBytesMax));
  consumed_ = kFrameSizeBytes + size;
  FillBuffer(consumed_);
  wire::Reader in(SharedBytes(nullptr, std::span(buffer_).subspan(kFrameSizeBytes, size)));
  if (in.ReadInt32() != 0 || !protocol::SkipHeaderTags(in).has_value()) {
    Abort("malformed response header");
  }
  return in;
}

}  // namespace gneiss::bench
