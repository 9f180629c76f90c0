// SPDX-License-Identifier: Apache-2.0
#include "server/security/tls_context.h"

#include <algorithm>
#include <cstring>
#include <limits>

#include <glog/logging.h>
#include <openssl/err.h>
#include <openssl/ssl.h>

#include "server/base/text.h"
#include "server/security/distinguished_name.h"
#include "server/security/key_store.h"
#include "server/security/tls_settings_reader.h"
#include "server/security/tls_setup.h"

namespace gneiss::server {
namespace {

TlsSettingsReader::FileReader WatchingReader(WatchedFiles& files) {
  return [&files](const std::string& path) { return files.Read(path); };
}

void WarnIfCertificateExpired(const ssl_ctx_st* ssl) {
  const X509* const own = SSL_CTX_get0_certificate(ssl);
  if (own != nullptr && X509_cmp_current_time(X509_get0_notAfter(own)) < 0) {
    LOG(WARNING) << "the certificate of a listener has expired, and clients will reject it: "
                 << DistinguishedName(X509_get_subject_name(own));
  }
}

std::time_t ExpiryOf(const X509* certificate) {
  std::tm time{};
  return ASN1_TIME_to_tm(X509_get0_notAfter(certificate), &time) == 1 ? ::timegm(&time) : 0;
}

std::time_t ExpiryInTicket(SSL_SESSION* session) {
  void* data = nullptr;
  std::size_t bytes = 0;
  std::time_t expiry = 0;
  if (SSL_SESSION_get0_ticket_appdata(session, &data, &bytes) == 1 && bytes == sizeof expiry)
    std::memcpy(&expiry, data, bytes);
  return expiry;
}

int PutExpiryIntoTicket(SSL* ssl, void* /*argument*/) {
  if (SSL_session_reused(ssl) == 1) return 1;  // it has that of the first ticket
  const std::time_t expiry = ClientChainExpiry(ssl);
  return SSL_SESSION_set1_ticket_appdata(SSL_get_session(ssl), &expiry, sizeof expiry);
}

SSL_TICKET_RETURN CheckExpiryOfTicket(SSL* ssl, SSL_SESSION* session, const unsigned char* /*key*/,
                                      std::size_t /*key_bytes*/, SSL_TICKET_STATUS status,
                                      void* /*argument*/) {
  if (status != SSL_TICKET_SUCCESS && status != SSL_TICKET_SUCCESS_RENEW)
    return SSL_TICKET_RETURN_IGNORE_RENEW;
  if (std::time(nullptr) >= ExpiryInTicket(session)) return SSL_TICKET_RETURN_IGNORE_RENEW;
  return SSL_version(ssl) >= TLS1_3_VERSION ? SSL_TICKET_RETURN_USE_RENEW : SSL_TICKET_RETURN_USE;
}

// A resumed session skips the verification of the client's chain, so its ticket ends when one of
// those certificates does. A changed trust store makes a new context, which has other ticket keys.
void ResumeWhileCertificatesAreValid(ssl_ctx_st* ssl) {
  constexpr unsigned char kContext = 1;  // OpenSSL resumes verified sessions only if there is one
  SSL_CTX_set_session_id_context(ssl, &kContext, sizeof kContext);
  SSL_CTX_set_session_cache_mode(ssl, SSL_SESS_CACHE_OFF);
  SSL_CTX_set_num_tickets(ssl, 1);
  SSL_CTX_set_session_ticket_cb(ssl, PutExpiryIntoTicket, CheckExpiryOfTicket, nullptr);
}

// For SASL_SSL it counts only when it is the listener's own: who asks for certificates of the
// clients of one listener does not mean those that log in with passwords at another.
Status ReadClientAuth(const ListenerSettings& settings, SecurityProtocol protocol,
                      TlsSettingsReader& reader, ssl_ctx_st* ssl) {
  const std::string_view wanted = UsesSasl(protocol)
                                      ? settings.FindOwn("ssl.client.auth").value_or("none")
                                      : settings.Text("ssl.client.auth");
  if (EqualsIgnoringCase(wanted, "none")) return {};
  const bool is_required = EqualsIgnoringCase(wanted, "required");
  // A controller stores a broker's settings without validating them.
  if (!is_required && !EqualsIgnoringCase(wanted, "requested")) {
    return settings.Wrong("ssl.client.auth", "it must be required, requested or none");
  }
  SSL_CTX_set_verify(ssl, SSL_VERIFY_PEER | (is_required ? SSL_VERIFY_FAIL_IF_NO_PEER_CERT : 0),
                     nullptr);
  ResumeWhileCertificatesAreValid(ssl);
  if (!settings.Find("ssl.truststore.location") && !settings.Find("ssl.truststore.certificates")) {
    LOG(WARNING) << settings.OwnName("ssl.truststore.location")
                 << " is not set: no client certificate is accepted";
    return {};  // Java would trust the public authorities, which certify anybody
  }
  return reader.ReadTrust();
}

}  // namespace

std::time_t ClientChainExpiry(ssl_st* ssl) {
  if (SSL_session_reused(ssl) == 1 && SSL_get0_peer_certificate(ssl) != nullptr)
    return ExpiryInTicket(SSL_get_session(ssl));
  std::time_t expiry = std::numeric_limits<std::time_t>::max();
  const STACK_OF(X509)* const chain = SSL_get0_verified_chain(ssl);
  for (int i = 0; i < sk_X509_num(chain); ++i)
    expiry = std::min(expiry, ExpiryOf(sk_X509_value(chain, i)));
  return expiry;
}

bool TlsContext::demands_certificate() const {
  return (SSL_CTX_get_verify_mode(ssl_.get()) & SSL_VERIFY_FAIL_IF_NO_PEER_CERT) != 0;
}

std::time_t TlsContext::certificate_expiry() const {
  const X509* const own = SSL_CTX_get0_certificate(ssl_.get());
  return own != nullptr ? ExpiryOf(own) : 0;
}

Result<std::shared_ptr<const TlsContext>> TlsContext::Read(const ListenerSettings& settings,
                                                           SecurityProtocol protocol,
                                                           WatchedFiles& files) {
  constexpr const char* kRules = "ssl.principal.mapping.rules";
  Result<PrincipalRules> rules = PrincipalRules::Parse(settings.Text(kRules));
  if (!rules) return settings.Wrong(kRules, rules.error().detail);
  const std::shared_ptr<TlsContext> context(new TlsContext(std::move(*rules)));
  context->ssl_.reset(SSL_CTX_new(TLS_server_method()), &SSL_CTX_free);
  if (context->ssl_ == nullptr)
    return Fail(Errc::kInternal, "cannot initialize TLS: " + OpenSslError());
  ssl_ctx_st* const ssl = context->ssl_.get();
  SSL_CTX_set_options(ssl, SSL_OP_NO_RENEGOTIATION | SSL_OP_CIPHER_SERVER_PREFERENCE |
                               SSL_OP_PRIORITIZE_CHACHA | SSL_OP_IGNORE_UNEXPECTED_EOF);
  SSL_CTX_set_mode(ssl, SSL_MODE_RELEASE_BUFFERS);
  SSL_CTX_set_read_ahead(ssl, 1);  // a record costs one read instead of two
  TlsSettingsReader reader(settings, WatchingReader(files), ssl);
  GNEISS_RETURN_IF_ERROR(reader.ReadVersions());
  GNEISS_RETURN_IF_ERROR(reader.ReadCiphers());
  GNEISS_RETURN_IF_ERROR(reader.ReadKey());
  WarnIfCertificateExpired(ssl);
  GNEISS_RETURN_IF_ERROR(ReadClientAuth(settings, protocol, reader, ssl));
  return std::shared_ptr<const TlsContext>(context);
}

Result<std::shared_ptr<const TlsContext>> TlsContext::ReadForClient(
    const ListenerSettings& settings, WatchedFiles& files) {
  GNEISS_ASSIGN_OR_RETURN(PrincipalRules rules, PrincipalRules::Parse("DEFAULT"));
  const std::shared_ptr<TlsContext> context(new TlsContext(std::move(rules)));
  GNEISS_ASSIGN_OR_RETURN(context->ssl_, NewTlsClientContext());
  TlsSettingsReader reader(settings, WatchingReader(files), context->ssl_.get());
  GNEISS_RETURN_IF_ERROR(reader.ReadForClient());
  WarnIfCertificateExpired(context->ssl_.get());
  context->checks_host_ = reader.VerifiesHost();
  return std::shared_ptr<const TlsContext>(context);
}

}  // namespace gneiss::server
