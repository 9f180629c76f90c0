// SPDX-License-Identifier: Apache-2.0
#include "server/net/client/secure_client.h"

#include <algorithm>
#include <cerrno>
#include <chrono>
#include <cstddef>
#include <limits>
#include <map>
#include <span>
#include <string_view>
#include <utility>

#include <openssl/err.h>
#include <openssl/ssl.h>
#include <openssl/x509v3.h>
#include <poll.h>
#include <tuple>

#include "protocol/base/base64.h"
#include "protocol/base/mutex.h"
#include "protocol/messages/sasl_authenticate.h"
#include "protocol/messages/sasl_handshake.h"
#include "server/base/text.h"
#include "server/net/client/handshake_load.h"
#include "server/net/client/interrupter.h"
#include "server/security/hashes.h"
#include "server/security/kerberos_client.h"
#include "server/security/scram.h"
#include "server/security/tls_setup.h"

namespace gneiss::server {
namespace {

using protocol::ErrorCode;
using protocol::SaslAuthenticateRequest;
using protocol::SaslAuthenticateResponse;
using protocol::SaslHandshakeRequest;
using protocol::SaslHandshakeResponse;

// --- TLS ---

using SslPointer = std::unique_ptr<SSL, decltype(&SSL_free)>;

constexpr int kTlsAlertErrno = EKEYREJECTED;

bool IsAlertReason(int reason) {
  return reason > SSL_AD_REASON_OFFSET && reason <= SSL_AD_REASON_OFFSET + UINT8_MAX;
}

class TlsChannel final : public BlockingClient::Channel {
 public:
  TlsChannel(std::shared_ptr<ssl_ctx_st> context, SslPointer connection)
      : context_(std::move(context)), connection_(std::move(connection)) {}

  ssize_t Send(std::span<const std::byte> bytes) override {
    ERR_clear_error();
    return Outcome(SSL_write(connection_.get(), bytes.data(), Bounded(bytes.size())));
  }
  ssize_t Receive(std::span<std::byte> into) override {
    ERR_clear_error();
    return Outcome(SSL_read(connection_.get(), into.data(), Bounded(into.size())));
  }
  bool HasBufferedInput() const override { return SSL_pending(connection_.get()) > 0; }

 private:
  static int Bounded(std::size_t size) {
    return static_cast<int>(std::min<std::size_t>(size, std::numeric_limits<int>::max()));
  }

  ssize_t Outcome(int result) {
    if (result > 0) return result;
    const int error = SSL_get_error(connection_.get(), result);
    const bool is_alert = error == SSL_ERROR_SSL && IsAlertReason(ERR_GET_REASON(ERR_peek_error()));
    ERR_clear_error();
    if (error == SSL_ERROR_ZERO_RETURN) return 0;
    const bool waits = error == SSL_ERROR_WANT_READ || error == SSL_ERROR_WANT_WRITE;
    errno = waits ? EAGAIN : ECONNRESET;
    if (is_alert) errno = kTlsAlertErrno;
    return -1;
  }

  const std::shared_ptr<ssl_ctx_st> context_;
  const SslPointer connection_;
};

void ExpectHost(SSL* connection, const std::string& host, HostCheck check) {
  X509_VERIFY_PARAM* const expected = SSL_get0_param(connection);
  const bool is_address = X509_VERIFY_PARAM_set1_ip_asc(expected, host.c_str()) == 1;
  if (!is_address) {
    SSL_set_tlsext_host_name(connection, host.c_str());
    X509_VERIFY_PARAM_set1_host(expected, host.c_str(), host.size());
  }
  if (check == HostCheck::kNo) {
    X509_VERIFY_PARAM_set1_ip(expected, nullptr, 0);
    X509_VERIFY_PARAM_set1_host(expected, nullptr, 0);
  }
  ERR_clear_error();
}

std::string WhyNoTls(const SSL* connection) {
  const long verified = SSL_get_verify_result(connection);
  const std::optional<std::string> error = TakeOpenSslErrorLine();
  if (verified != X509_V_OK) {
    return std::string("its certificate is not accepted: ") +
           X509_verify_cert_error_string(verified);
  }
  return error.value_or("the peer closed the connection");
}

Status Shake(SSL* connection, int fd, std::chrono::milliseconds timeout) {
  const auto deadline = std::chrono::steady_clock::now() + timeout;
  while (true) {
    ++ComputingTlsHandshakes();
    const int result = SSL_connect(connection);
    --ComputingTlsHandshakes();
    if (result == 1) return {};
    const int error = SSL_get_error(connection, result);
    if (error != SSL_ERROR_WANT_READ && error != SSL_ERROR_WANT_WRITE) {
      const bool is_refused = error == SSL_ERROR_SSL && ERR_GET_REASON(ERR_peek_error()) !=
                                                            SSL_R_UNEXPECTED_EOF_WHILE_READING;
      return Fail(is_refused ? Errc::kMalformed : Errc::kShuttingDown, WhyNoTls(connection),
                  is_refused ? EPROTO : ECONNRESET);
    }
    pollfd ready{fd, static_cast<short>(error == SSL_ERROR_WANT_READ ? POLLIN : POLLOUT), 0};
    const auto left =
        std::chrono::ceil<std::chrono::milliseconds>(deadline - std::chrono::steady_clock::now());
    if (left.count() <= 0 || ::poll(&ready, 1, static_cast<int>(left.count())) == 0) {
      return Fail(Errc::kTimedOut, "TLS handshake timed out");
    }
  }
}

// --- SASL ---

using SaslAnswer = SaslAuthenticateResponse;

Result<SaslAnswer> Say(BlockingClient& client, std::int16_t version, const std::string& words) {
  SaslAuthenticateRequest request;
  request.auth_bytes = SharedBytes::CopyOf(words);
  return client.Call<SaslAuthenticateRequest, SaslAnswer>(request, version);
}

LoginAnswer Told(const SaslAnswer& answer) {
  return {.code = protocol::ErrorCodeFromWire(answer.error_code),
          .message = answer.error_message,
          .lifetime = std::chrono::milliseconds(answer.session_lifetime_ms)};
}

LoginAnswer Denied(std::string why) {
  return {.code = ErrorCode::kSaslAuthenticationFailed, .message = std::move(why)};
}

// The value of `name` in "r=...,s=...,i=..."; empty if there is none.
std::string_view Field(std::string_view message, char name) {
  for (const std::string_view part : SplitList(message)) {
    if (part.size() > 1 && part[0] == name && part[1] == '=') return part.substr(2);
  }
  return {};
}

// A name may have no commas and equal signs of its own.
std::string Escaped(const std::string& user) {
  std::string out;
  for (const char c : user) out += c == ',' ? "=2C" : c == '=' ? "=3D" : std::string(1, c);
  return out;
}

// A proxy authenticates thousands of connections with one password, and RFC 5802 lets it keep this.
std::string CachedSaltedPassword(HashKind hash, const std::string& password,
                                 const std::string& salt, int iterations) {
  struct Last {
    Mutex mutex;
    std::tuple<HashKind, std::string, std::string, int> input;
    std::string salted;
  };
  static auto& last = *new Last;
  const MutexLock lock(last.mutex);
  if (std::tuple input(hash, password, salt, iterations); input != last.input) {
    last.salted = StretchedKey(hash, password, salt, iterations);
    last.input = std::move(input);
  }
  return last.salted;
}

// RFC 5802, without a channel binding.
Result<LoginAnswer> SayScram(BlockingClient& client, std::int16_t version, const SaslLogin& login,
                             HashKind hash) {
  const std::string nonce = Base64(RandomBytes(18));
  const std::string first =
      "n=" + Escaped(login.user) + ",r=" + nonce + (login.by_token ? ",tokenauth=true" : "");
  GNEISS_ASSIGN_OR_RETURN(const SaslAnswer challenge, Say(client, version, "n,," + first));
  if (challenge.error_code != 0) return Told(challenge);
  const std::string answer(challenge.auth_bytes.text());
  const std::string both_nonces(Field(answer, 'r'));
  const int iterations = ParseNumber<int>(Field(answer, 'i')).value_or(0);
  // Few iterations make the password cheap to guess from the proof; many keep this thread busy.
  constexpr int kIterationsMax = 1'000'000;
  if (iterations < kScramIterationsMin || iterations > kIterationsMax) {
    return Denied("the broker asks for SCRAM iterations outside 4096 to 1000000");
  }
  const std::string salt = FromBase64(Field(answer, 's')).value_or("");
  if (!both_nonces.starts_with(nonce) || both_nonces == nonce || salt.empty()) {
    return Denied("the broker's SCRAM challenge has an invalid nonce or salt");
  }
  const std::string salted = client.remote() != nullptr
                                 ? CachedSaltedPassword(hash, login.password, salt, iterations)
                                 : StretchedKey(hash, login.password, salt, iterations);
  const std::string without_proof = "c=biws,r=" + both_nonces;
  const std::string exchanged = first + "," + answer + "," + without_proof;
  std::string proof = HmacOf(hash, salted, "Client Key");
  const std::string signature = HmacOf(hash, HashOf(hash, proof), exchanged);
  for (std::size_t i = 0; i < proof.size(); ++i) {
    proof[i] = static_cast<char>(proof[i] ^ signature[i]);
  }
  GNEISS_ASSIGN_OR_RETURN(const SaslAnswer last,
                          Say(client, version, without_proof + ",p=" + Base64(proof)));
  if (last.error_code != 0) return Told(last);
  const std::string server_key = HmacOf(hash, salted, "Server Key");
  if (Field(last.auth_bytes.text(), 'v') != Base64(HmacOf(hash, server_key, exchanged))) {
    return Denied("the broker's SCRAM server signature is invalid");
  }
  return Told(last);
}

// A short timeout for a broker of another cluster does not limit its token endpoint or KDC.
std::chrono::milliseconds CredentialsTimeout(const BlockingClient& client) {
  constexpr std::chrono::milliseconds kRemoteMin{10'000};
  return client.remote() != nullptr ? std::max(client.timeout(), kRemoteMin) : client.timeout();
}

// A token endpoint may be slow, and a connection to another cluster must not delay a shutdown.
Result<std::string> AwaitBearerMessage(const BlockingClient& client, const SaslLogin& login) {
  if (client.remote() == nullptr) return login.bearer_message();
  const auto message = std::make_shared<Result<std::string>>();
  GNEISS_RETURN_IF_ERROR(client.remote()->interrupter.Run(
      [message, login] { *message = login.bearer_message(); }, CredentialsTimeout(client)));
  return *message;
}

// RFC 7628. The server reports an invalid token as a challenge, which the client acknowledges.
Result<LoginAnswer> SendBearerToken(BlockingClient& client, std::int16_t version,
                                    const SaslLogin& login) {
  const Result<std::string> message = AwaitBearerMessage(client, login);
  // That is no refusal, after which all other connections would need a new token.
  if (client.remote() != nullptr && client.remote()->interrupter.is_interrupted())
    GNEISS_RETURN_IF_ERROR(message);
  if (!message) return Denied(message.error().detail);
  GNEISS_ASSIGN_OR_RETURN(const SaslAnswer response, Say(client, version, *message));
  if (response.error_code != 0 || response.auth_bytes.text().empty()) return Told(response);
  const Result<SaslAnswer> last = Say(client, version, "\x01");
  if (last && last->error_code != 0) return Told(*last);
  return Denied(std::string(response.auth_bytes.text()));
}

// The library waits half a minute for a KDC that does not respond. Retries must not fill the
// threads that DNS lookups share. One call may hang in a refresh while the ticket is still valid.
class AbandonedKdcCalls {
 public:
  void Add(const std::string& host, const std::shared_ptr<KerberosClient>& caller) {
    const MutexLock lock(mutex_);
    callers_.emplace(host, caller);
  }
  bool AreTooMany(const std::string& host) {
    const MutexLock lock(mutex_);
    std::erase_if(callers_, [](const auto& one) { return one.second.expired(); });
    return callers_.count(host) > 1;
  }

 private:
  Mutex mutex_;
  std::multimap<std::string, std::weak_ptr<KerberosClient>> callers_ GUARDED_BY(mutex_);
};

Result<std::string> AwaitKerberosTicket(const BlockingClient& client,
                                        const std::shared_ptr<KerberosClient>& kerberos) {
  static auto& abandoned = *new AbandonedKdcCalls;
  if (abandoned.AreTooMany(client.host()))
    return Fail(Errc::kTimedOut, "the Kerberos KDC does not respond");
  Interrupter own;
  Interrupter& interrupter = client.remote() != nullptr ? client.remote()->interrupter : own;
  const auto token = std::make_shared<Result<std::string>>();
  const Status ran = interrupter.Run([token, kerberos] { *token = kerberos->FirstToken(); },
                                     CredentialsTimeout(client));
  if (ran) return *token;
  abandoned.Add(client.host(), kerberos);
  return Fail(ran.error().code, "waiting for the Kerberos KDC: " + ran.error().detail);
}

Result<LoginAnswer> SendKerberosTicket(BlockingClient& client, std::int16_t version,
                                       const KerberosLogin& login) {
  const auto kerberos = std::make_shared<KerberosClient>(login, client.host());
  Result<std::string> token = AwaitKerberosTicket(client, kerberos);
  while (token) {
    GNEISS_ASSIGN_OR_RETURN(const SaslAnswer response, Say(client, version, *token));
    if (response.error_code != 0) kerberos->ForgetTickets();
    if (response.error_code != 0 || kerberos->is_complete()) return Told(response);
    token = kerberos->NextToken(response.auth_bytes.text());
  }
  if (token.error().code == Errc::kWouldBlock) return std::unexpected(token.error());
  return Denied(token.error().detail);
}

}  // namespace

bool IsTlsRefusal(const Error& error) { return error.os_error == EPROTO; }
bool IsTlsAlert(const Error& error) { return error.os_error == kTlsAlertErrno; }

std::chrono::milliseconds ReauthenticationDelay(std::chrono::milliseconds lifetime) {
  return std::clamp<std::chrono::milliseconds>(lifetime - lifetime / 10, {}, std::chrono::days(1));
}

Status BeginTls(BlockingClient& client, std::shared_ptr<ssl_ctx_st> context,
                const std::string& host, HostCheck check) {
  SslPointer connection(SSL_new(context.get()), &SSL_free);
  if (connection == nullptr || SSL_set_fd(connection.get(), client.fd()) != 1) {
    return Fail(Errc::kInternal, "cannot initialize TLS");
  }
  ExpectHost(connection.get(), host, check);
  // A write may go on with other bytes of the same content.
  SSL_set_mode(connection.get(), SSL_MODE_RELEASE_BUFFERS | SSL_MODE_ENABLE_PARTIAL_WRITE |
                                     SSL_MODE_ACCEPT_MOVING_WRITE_BUFFER);
  GNEISS_RETURN_IF_ERROR(Shake(connection.get(), client.fd(), client.timeout()));
  client.set_channel(std::make_unique<TlsChannel>(std::move(context), std::move(connection)));
  return {};
}

Result<LoginAnswer> LogIn(BlockingClient& client, const SaslLogin& login, std::int16_t version) {
  const SaslHandshakeRequest request{login.mechanism};
  GNEISS_ASSIGN_OR_RETURN(const SaslHandshakeResponse known,
                          (client.Call<SaslHandshakeRequest, SaslHandshakeResponse>(request, 1)));
  if (known.error_code != 0) {
    const ErrorCode code = protocol::ErrorCodeFromWire(known.error_code);
    return LoginAnswer{.code = code,
                       .message = "Client SASL mechanism '" + login.mechanism +
                                  "' not enabled in the server, enabled mechanisms are [" +
                                  Join(known.mechanisms, ", ") + "] (" +
                                  std::string(ToString(code)) + ")"};
  }
  if (login.kerberos != nullptr) return SendKerberosTicket(client, version, *login.kerberos);
  if (login.bearer_message) return SendBearerToken(client, version, login);
  if (const auto hash = ScramHashOf(login.mechanism))
    return SayScram(client, version, login, *hash);
  const std::string zero(1, '\0');
  GNEISS_ASSIGN_OR_RETURN(const SaslAnswer answer,
                          Say(client, version, zero + login.user + zero + login.password));
  return Told(answer);
}

}  // namespace gneiss::server
