// SPDX-License-Identifier: Apache-2.0
#include "server/security/tls_stream.h"

#include <sys/socket.h>

#include <algorithm>
#include <cerrno>
#include <cstring>

#include <glog/logging.h>
#include <openssl/err.h>
#include <openssl/ssl.h>

#include "server/security/distinguished_name.h"
#include "server/security/key_store.h"

// OpenSSL reads the socket itself, and writes into unsent_, which always takes all: so nothing that
// is encrypted needs to be kept by the caller until the socket has room.

namespace gneiss::server {
namespace {

constexpr std::size_t kBufferKept = 4096;  // by an idle connection

struct Ends {
  int fd;
  std::string& unsent;
};

int ReadSocket(BIO* bio, char* into, int size) {
  BIO_clear_retry_flags(bio);
  const int fd = static_cast<Ends*>(BIO_get_data(bio))->fd;
  while (true) {
    const ssize_t count = ::recv(fd, into, static_cast<std::size_t>(size), MSG_DONTWAIT);
    if (count >= 0) return static_cast<int>(count);
    if (errno == EINTR) continue;
    if (errno == EAGAIN || errno == EWOULDBLOCK) BIO_set_retry_read(bio);
    return -1;
  }
}

int KeepUnsent(BIO* bio, const char* from, int size) {
  BIO_clear_retry_flags(bio);
  static_cast<Ends*>(BIO_get_data(bio))->unsent.append(from, static_cast<std::size_t>(size));
  return size;
}

long Control(BIO*, int command, long, void*) { return command == BIO_CTRL_FLUSH ? 1 : 0; }

int Destroy(BIO* bio) {
  delete static_cast<Ends*>(BIO_get_data(bio));
  return 1;
}

// OpenSSL does not keep a certificate that it rejects.
int NoteRejectedName(int is_valid, X509_STORE_CTX* check) {
  if (is_valid == 1) return 1;
  const auto* const ssl =
      static_cast<SSL*>(X509_STORE_CTX_get_ex_data(check, SSL_get_ex_data_X509_STORE_CTX_idx()));
  *static_cast<std::string*>(SSL_get_app_data(ssl)) =
      DistinguishedName(X509_get_subject_name(X509_STORE_CTX_get0_cert(check)));
  return 0;
}

BIO* MakeBio(int fd, std::string& unsent) {
  static const BIO_METHOD* const method = [] {
    BIO_METHOD* const made = BIO_meth_new(BIO_get_new_index() | BIO_TYPE_SOURCE_SINK, "socket");
    BIO_meth_set_read(made, &ReadSocket);
    BIO_meth_set_write(made, &KeepUnsent);
    BIO_meth_set_ctrl(made, &Control);
    BIO_meth_set_destroy(made, &Destroy);
    return made;
  }();
  BIO* const bio = BIO_new(method);
  CHECK(bio != nullptr);
  BIO_set_data(bio, new Ends{fd, unsent});
  BIO_set_init(bio, 1);
  return bio;
}

}  // namespace

void TlsStream::Free::operator()(ssl_st* ssl) const { SSL_free(ssl); }

TlsStream::TlsStream(std::shared_ptr<const TlsContext> context, int fd)
    : context_(std::move(context)), fd_(fd), ssl_(SSL_new(context_->ssl())) {
  CHECK(ssl_ != nullptr);
  BIO* const bio = MakeBio(fd, unsent_);
  SSL_set_bio(ssl_.get(), bio, bio);
  SSL_set_app_data(ssl_.get(), &rejected_name_);
  SSL_set_verify(ssl_.get(), SSL_get_verify_mode(ssl_.get()), &NoteRejectedName);
  SSL_set_accept_state(ssl_.get());
}

TlsStream::~TlsStream() = default;

Error TlsStream::ErrorOf(int result) {
  const int error = SSL_get_error(ssl_.get(), result);
  if (error == SSL_ERROR_WANT_READ) return {Errc::kWouldBlock, ""};
  if (error != SSL_ERROR_SSL) return {Errc::kShuttingDown, "closed"};
  const long verified = SSL_get_verify_result(ssl_.get());
  if (verified != X509_V_OK && SSL_is_init_finished(ssl_.get()) == 0) {
    ERR_clear_error();
    return {Errc::kMalformed, std::string("its certificate is not accepted: ") +
                                  X509_verify_cert_error_string(verified)};
  }
  return {Errc::kMalformed, "TLS handshake failed: " + OpenSslError()};
}

Status TlsStream::Handshake() {
  GNEISS_RETURN_IF_ERROR(Flush());
  ERR_clear_error();
  const int result = SSL_do_handshake(ssl_.get());
  Status done = result == 1 ? Status() : std::unexpected(ErrorOf(result));
  const Status flushed = Flush();  // also what tells the peer why not
  return done && !flushed ? flushed : done;
}

bool TlsStream::has_responded() const { return BIO_number_written(SSL_get_wbio(ssl_.get())) > 0; }

std::optional<std::string> TlsStream::PeerName() const {
  const X509* const certificate = SSL_get0_peer_certificate(ssl_.get());
  if (certificate == nullptr) return std::nullopt;
  return DistinguishedName(X509_get_subject_name(certificate));
}

std::string TlsStream::ServerName() const {
  const char* const name = SSL_get_servername(ssl_.get(), TLSEXT_NAMETYPE_host_name);
  return name == nullptr ? "" : name;
}

Result<std::size_t> TlsStream::Read(std::span<std::byte> into) {
  std::size_t filled = 0;
  while (filled < into.size()) {
    ERR_clear_error();
    std::size_t count = 0;
    const int result = SSL_read_ex(ssl_.get(), into.data() + filled, into.size() - filled, &count);
    if (result == 1) {
      filled += count;
      continue;
    }
    if (filled > 0) break;  // the next call meets it again
    return std::unexpected(ErrorOf(result));
  }
  return filled;
}

// Small parts are put together: each record has a head, a check sum and a call of the cipher.
Status TlsStream::Encrypt(std::span<const std::byte> bytes) {
  ERR_clear_error();
  std::size_t written = 0;
  const int result = SSL_write_ex(ssl_.get(), bytes.data(), bytes.size(), &written);
  return result == 1 ? Status() : std::unexpected(ErrorOf(result));
}

Status TlsStream::Flush() {
  while (sent_ < unsent_.size()) {
    const ssize_t count =
        ::send(fd_, unsent_.data() + sent_, unsent_.size() - sent_, MSG_NOSIGNAL | MSG_DONTWAIT);
    if (count >= 0) {
      sent_ += static_cast<std::size_t>(count);
    } else if (errno == EAGAIN || errno == EWOULDBLOCK) {
      return Fail(Errc::kWouldBlock, "");
    } else if (errno != EINTR) {
      return Fail(Errc::kShuttingDown, std::strerror(errno));
    }
  }
  sent_ = 0;
  unsent_.clear();
  if (unsent_.capacity() > kBufferKept) unsent_.shrink_to_fit();
  return {};
}

void TlsStream::SayFarewell() {
  if (SSL_is_init_finished(ssl_.get()) == 0 || wants_write()) return;
  ERR_clear_error();
  SSL_shutdown(ssl_.get());
  ERR_clear_error();
  (void)Flush();
}

}  // namespace gneiss::server
