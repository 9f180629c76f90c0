// SPDX-License-Identifier: Apache-2.0
#include "server/security/tls_context.h"

#include <algorithm>

#include <glog/logging.h>
#include <openssl/err.h>
#include <openssl/ssl.h>

#include "server/base/text.h"
#include "server/security/distinguished_name.h"
#include "server/security/key_store.h"
#include "server/security/tls_setup.h"

namespace gneiss::server {
namespace {

std::optional<std::string> Text(std::optional<std::string_view> view) {
  return view ? std::optional<std::string>(*view) : std::nullopt;
}

int VersionNamed(std::string_view name) {
  if (name == "TLSv1.3") return TLS1_3_VERSION;
  if (name == "TLSv1.2") return TLS1_2_VERSION;
  if (name == "TLSv1.1") return TLS1_1_VERSION;
  return name == "TLSv1" ? TLS1_VERSION : 0;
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

class TlsContext::Reader {
 public:
  Reader(const ListenerSettings& settings, WatchedFiles& files, ssl_ctx_st* ssl)
      : settings_(settings), files_(files), ssl_(ssl) {}

  Status ReadKey() {
    GNEISS_ASSIGN_OR_RETURN(const std::string_view key,
                            StoreSetting("ssl.keystore.key", "ssl.keystore.location"));
    if (key.empty()) {
      return Fail(Errc::kInvalidArgument, settings_.OwnName("ssl.keystore.location") +
                                              ": TLS needs a key store with a key and its "
                                              "certificate");
    }
    GNEISS_ASSIGN_OR_RETURN(std::string bytes, StoreBytes(key));
    if (key == "ssl.keystore.key") {
      bytes.append("\n").append(settings_.Text("ssl.keystore.certificate.chain"));
    }
    const auto read = ReadKeyStore(bytes, {.store = Text(settings_.Find("ssl.keystore.password")),
                                           .key = Text(settings_.Find("ssl.key.password"))});
    if (!read) return settings_.Wrong(key, read.error().detail);
    const KeyStore& store = *read;
    if (store.key == nullptr || store.chain.empty()) {
      return settings_.Wrong(key, "it must hold a key and its certificate");
    }
    if (!UseKeyStore(ssl_, store)) {
      return settings_.Wrong(key, "key and certificate cannot be used: " + OpenSslError());
    }
    const X509* const own = store.chain.front().get();
    if (X509_cmp_current_time(X509_get0_notAfter(own)) < 0) {
      LOG(WARNING) << "the certificate of a listener has expired, and clients will reject it: "
                   << DistinguishedName(X509_get_subject_name(own));
    }
    return {};
  }

  // Whoever has an own certificate among the trusted ones needs no other that vouches for it.
  Status ReadTrust() {
    X509_VERIFY_PARAM_set_flags(SSL_CTX_get0_param(ssl_), X509_V_FLAG_PARTIAL_CHAIN);
    GNEISS_ASSIGN_OR_RETURN(const std::string_view key,
                            StoreSetting("ssl.truststore.certificates", "ssl.truststore.location"));
    if (key.empty()) {
      SSL_CTX_set_default_verify_paths(ssl_);
      return {};
    }
    GNEISS_ASSIGN_OR_RETURN(const std::string bytes, StoreBytes(key));
    const auto store = ReadTrustStore(bytes, Text(settings_.Find("ssl.truststore.password")));
    if (!store) return settings_.Wrong(key, store.error().detail);
    TrustCertificates(ssl_, *store);
    for (const Certificate& one : *store) SSL_CTX_add_client_CA(ssl_, one.get());
    return {};
  }

  // For SASL_SSL it counts only when it is the listener's own: who asks for certificates of the
  // clients of one listener does not mean those that log in with passwords at another.
  Status ReadClientAuth(SecurityProtocol protocol) {
    const std::string_view wanted = UsesSasl(protocol)
                                        ? settings_.FindOwn("ssl.client.auth").value_or("none")
                                        : settings_.Text("ssl.client.auth");
    if (EqualsIgnoringCase(wanted, "none")) return {};
    const bool is_required = EqualsIgnoringCase(wanted, "required");
    // A controller stores a broker's settings without validating them.
    if (!is_required && !EqualsIgnoringCase(wanted, "requested")) {
      return settings_.Wrong("ssl.client.auth", "it must be required, requested or none");
    }
    SSL_CTX_set_verify(ssl_, SSL_VERIFY_PEER | (is_required ? SSL_VERIFY_FAIL_IF_NO_PEER_CERT : 0),
                       nullptr);
    // Or a client could come back for hours after its certificate has expired.
    SSL_CTX_set_session_cache_mode(ssl_, SSL_SESS_CACHE_OFF);
    SSL_CTX_set_options(ssl_, SSL_OP_NO_TICKET);
    SSL_CTX_set_num_tickets(ssl_, 0);
    if (!settings_.Find("ssl.truststore.location") &&
        !settings_.Find("ssl.truststore.certificates")) {
      LOG(WARNING) << settings_.OwnName("ssl.truststore.location")
                   << " is not set: no client certificate is accepted";
      return {};  // Java would trust the public authorities, which certify anybody
    }
    return ReadTrust();
  }

  Status ReadVersions() {
    constexpr const char* kKey = "ssl.enabled.protocols";
    int lowest = 0, highest = 0;
    for (const std::string_view name : SplitList(settings_.Text(kKey))) {
      const int version = VersionNamed(name);
      if (version == 0) {
        return settings_.Wrong(kKey,
                               "the supported protocols are TLSv1.3, TLSv1.2, TLSv1.1 and TLSv1");
      }
      lowest = lowest == 0 ? version : std::min(lowest, version);
      highest = std::max(highest, version);
    }
    if (lowest == 0) return settings_.Wrong(kKey, "it must name a version");
    SSL_CTX_set_min_proto_version(ssl_, lowest);
    SSL_CTX_set_max_proto_version(ssl_, highest);
    return {};
  }

  // Java's names are those of the standard. OpenSSL has own ones, and keeps TLS 1.3 apart.
  Status ReadCiphers() {
    constexpr const char* kKey = "ssl.cipher.suites";
    std::string old, modern;
    for (const std::string_view name : SplitList(settings_.Text(kKey))) {
      if (name.ends_with("_SCSV")) continue;  // a signal that Java lists among the suites
      const bool is_old = name.find("_WITH_") != std::string_view::npos;
      const std::string known =
          is_old ? OPENSSL_cipher_name(std::string(name).c_str()) : std::string(name);
      std::string& list = is_old ? old : modern;
      if (known != "(NONE)") list += (list.empty() ? "" : ":") + known;
    }
    if (old.empty() && modern.empty()) {
      if (settings_.Text(kKey).empty()) return {};
      return settings_.Wrong(kKey, "none of these cipher suites is supported");
    }
    if ((!old.empty() && SSL_CTX_set_cipher_list(ssl_, old.c_str()) != 1) ||
        (!modern.empty() && SSL_CTX_set_ciphersuites(ssl_, modern.c_str()) != 1)) {
      return settings_.Wrong(kKey, "it cannot be used: " + OpenSslError());
    }
    // What is not listed is not meant.
    if (old.empty()) SSL_CTX_set_min_proto_version(ssl_, TLS1_3_VERSION);
    if (modern.empty()) SSL_CTX_set_max_proto_version(ssl_, TLS1_2_VERSION);
    if (SSL_CTX_get_min_proto_version(ssl_) > SSL_CTX_get_max_proto_version(ssl_)) {
      return settings_.Wrong(kKey, "none of these is for a version in ssl.enabled.protocols");
    }
    return {};
  }

 private:
  // Which of two settings gives a store: the listener's own before the general one. "": neither.
  Result<std::string_view> StoreSetting(std::string_view text, std::string_view location) const {
    for (const auto find : {&ListenerSettings::FindOwn, &ListenerSettings::Find}) {
      const bool has_text = (settings_.*find)(text).has_value();
      const bool has_location = (settings_.*find)(location).has_value();
      if (has_text && has_location) {
        return settings_.Wrong(location, "give either this or " + std::string(text));
      }
      if (has_text || has_location) return has_text ? text : location;
    }
    return std::string_view();
  }

  Result<std::string> StoreBytes(std::string_view key) {
    std::string value(*settings_.Find(key));
    if (!key.ends_with(".location")) return value;
    Result<std::string> bytes = files_.Read(value);
    if (!bytes) return settings_.Wrong(key, bytes.error().detail);
    return bytes;
  }

  const ListenerSettings& settings_;
  WatchedFiles& files_;
  ssl_ctx_st* const ssl_;
};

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
  Reader reader(settings, files, ssl);
  GNEISS_RETURN_IF_ERROR(reader.ReadVersions());
  GNEISS_RETURN_IF_ERROR(reader.ReadCiphers());
  GNEISS_RETURN_IF_ERROR(reader.ReadKey());
  GNEISS_RETURN_IF_ERROR(reader.ReadClientAuth(protocol));
  return std::shared_ptr<const TlsContext>(context);
}

Result<std::shared_ptr<const TlsContext>> TlsContext::ReadForClient(
    const ListenerSettings& settings, WatchedFiles& files) {
  constexpr const char* kNames = "ssl.endpoint.identification.algorithm";
  GNEISS_ASSIGN_OR_RETURN(PrincipalRules rules, PrincipalRules::Parse("DEFAULT"));
  const std::shared_ptr<TlsContext> context(new TlsContext(std::move(rules)));
  context->checks_host_ = !settings.IsBlank(kNames) && settings.Text(kNames) != "none";
  GNEISS_ASSIGN_OR_RETURN(context->ssl_, NewTlsClientContext());
  ssl_ctx_st* const ssl = context->ssl_.get();
  SSL_CTX_set_options(ssl, SSL_OP_IGNORE_UNEXPECTED_EOF);
  Reader reader(settings, files, ssl);
  GNEISS_RETURN_IF_ERROR(reader.ReadVersions());
  GNEISS_RETURN_IF_ERROR(reader.ReadCiphers());
  GNEISS_RETURN_IF_ERROR(reader.ReadTrust());
  if (settings.Find("ssl.keystore.key") || settings.Find("ssl.keystore.location")) {
    GNEISS_RETURN_IF_ERROR(reader.ReadKey());
  }
  return std::shared_ptr<const TlsContext>(context);
}

}  // namespace gneiss::server
