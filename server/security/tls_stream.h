// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstddef>
#include <memory>
#include <optional>
#include <span>
#include <string>

#include "protocol/base/result.h"
#include "server/security/client_certificate.h"
#include "server/security/tls_context.h"

struct ssl_st;

namespace gneiss::server {

// TlsStream is the TLS of one connection upon its socket. It never waits: with kWouldBlock the
// caller waits until the socket can be read (or written, if wants_write()) and calls again.
//
// Records are encrypted into a buffer of its own and sent with few calls, and read from the socket
// as they come.
// Threads: one at a time.
class TlsStream {
 public:
  // `fd` is a connected non-blocking socket that outlives the stream.
  TlsStream(std::shared_ptr<const TlsContext> context, int fd);
  ~TlsStream();
  TlsStream(const TlsStream&) = delete;
  TlsStream& operator=(const TlsStream&) = delete;

  // Errors: kWouldBlock; kShuttingDown: the peer is gone; kMalformed: it did not come to terms,
  // with the reason for the log.
  Status Handshake();
  bool has_responded() const;  // to the ClientHello
  bool wants_write() const { return !unsent_.empty(); }
  std::size_t unsent_bytes() const { return unsent_.size() - sent_; }
  // The host that the client has asked for by SNI, or "".
  std::string ServerName() const;
  const TlsContext& context() const { return *context_; }
  // Whom the client's certificate is for, once the handshake is done; nullopt: it has shown none.
  std::optional<std::string> PeerName() const;
  // The same unverified, for the log: also after a failed handshake. "": it has shown none.
  std::string ClaimedName() const { return PeerName().value_or(rejected_name_); }
  // REQUIRES: the handshake is done. The result must not outlive the stream.
  ClientCertificate certificate() const { return {ssl_.get(), context_}; }

  // At least one byte, as many as there are. Errors as Handshake has them.
  Result<std::size_t> Read(std::span<std::byte> into);

  // Encrypts all of it. Flush sends it; until that is done nothing more may be encrypted.
  Status Encrypt(std::span<const std::byte> bytes);
  Status Flush();

  // Tells the peer that this is the end, if the socket takes it at once.
  void SayFarewell();

 private:
  struct Free {
    void operator()(ssl_st* ssl) const;
  };
  Error ErrorOf(int result);

  const std::shared_ptr<const TlsContext> context_;
  const int fd_;
  std::string unsent_;  // from sent_ on
  std::size_t sent_ = 0;
  std::string rejected_name_;
  std::unique_ptr<ssl_st, Free> ssl_;
};

}  // namespace gneiss::server
