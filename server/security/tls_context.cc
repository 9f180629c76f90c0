// SPDX-License-Identifier: Apache-2.0
#include "server/security/tls_context.h"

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
  // Or a client could come back for hours after its certificate has expired.
  SSL_CTX_set_session_cache_mode(ssl, SSL_SESS_CACHE_OFF);
  SSL_CTX_set_options(ssl, SSL_OP_NO_TICKET);
  SSL_CTX_set_num_tickets(ssl, 0);
  if (!settings.Find("ssl.truststore.location") && !settings.Find("ssl.truststore.certificates")) {
    LOG(WARNING) << settings.OwnName("ssl.truststore.location")
                 << " is not set: no client certificate is accepted";
    return {};  // Java would trust the public authorities, which certify anybody
  }
  return reader.ReadTrust();
}

}  // namespace

bool TlsContext::demands_certificate() const {
  return (SSL_CTX_get_verify_mode(ssl_.get()) & SSL_VERIFY_FAIL_IF_NO_PEER_CERT) != 0;
}

std::time_t TlsContext::certificate_expiry() const {
  const X509* const own = SSL_CTX_get0_certificate(ssl_.get());
  std::tm time{};
  return own != nullptr && ASN1_TIME_to_tm(X509_get0_notAfter(own), &time) == 1 ? ::timegm(&time)
                                                                                : 0;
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
