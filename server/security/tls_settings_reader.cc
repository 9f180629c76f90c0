// SPDX-License-Identifier: Apache-2.0
#include "server/security/tls_settings_reader.h"

#include <algorithm>
#include <optional>

#include <openssl/err.h>
#include <openssl/ssl.h>

#include "server/base/system_cas.h"
#include "server/base/text.h"
#include "server/security/key_store.h"
#include "server/security/tls_setup.h"

namespace gneiss::server {
namespace {

std::optional<std::string> OwnedText(std::optional<std::string_view> view) {
  return view ? std::optional<std::string>(*view) : std::nullopt;
}

int VersionNamed(std::string_view name) {
  if (name == "TLSv1.3") return TLS1_3_VERSION;
  if (name == "TLSv1.2") return TLS1_2_VERSION;
  if (name == "TLSv1.1") return TLS1_1_VERSION;
  return name == "TLSv1" ? TLS1_VERSION : 0;
}

}  // namespace

Status TlsSettingsReader::ReadKey() {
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
  const auto read =
      ReadKeyStore(bytes, {.store = OwnedText(settings_.Find("ssl.keystore.password")),
                           .key = OwnedText(settings_.Find("ssl.key.password"))});
  if (!read) return settings_.Wrong(key, read.error().detail);
  const KeyStore& store = *read;
  if (store.key == nullptr || store.chain.empty()) {
    return settings_.Wrong(key, "it must hold a key and its certificate");
  }
  if (!UseKeyStore(ssl_, store)) {
    return settings_.Wrong(key, "key and certificate cannot be used: " + OpenSslError());
  }
  return {};
}

// Whoever has an own certificate among the trusted ones needs no other that vouches for it.
Status TlsSettingsReader::ReadTrust() {
  X509_VERIFY_PARAM_set_flags(SSL_CTX_get0_param(ssl_), X509_V_FLAG_PARTIAL_CHAIN);
  GNEISS_ASSIGN_OR_RETURN(const std::string_view key,
                          StoreSetting("ssl.truststore.certificates", "ssl.truststore.location"));
  if (key.empty()) {
    SSL_CTX_set_default_verify_paths(ssl_);
    const std::string more = CaFileBeyond(X509_get_default_cert_file());
    if (!more.empty() && SSL_CTX_load_verify_file(ssl_, more.c_str()) != 1) ERR_clear_error();
    return {};
  }
  GNEISS_ASSIGN_OR_RETURN(const std::string bytes, StoreBytes(key));
  const auto store = ReadTrustStore(bytes, OwnedText(settings_.Find("ssl.truststore.password")));
  if (!store) return settings_.Wrong(key, store.error().detail);
  TrustCertificates(ssl_, *store);
  for (const Certificate& one : *store) SSL_CTX_add_client_CA(ssl_, one.get());
  return {};
}

Status TlsSettingsReader::ReadVersions() {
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
Status TlsSettingsReader::ReadCiphers() {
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

// Which of two settings gives a store: the listener's own before the general one. "": neither.
Result<std::string_view> TlsSettingsReader::StoreSetting(std::string_view text,
                                                         std::string_view location) const {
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

Result<std::string> TlsSettingsReader::StoreBytes(std::string_view key) {
  std::string value(*settings_.Find(key));
  if (!key.ends_with(".location")) return value;
  Result<std::string> bytes = read_file_(value);
  if (!bytes) return settings_.Wrong(key, bytes.error().detail);
  return bytes;
}

Status TlsSettingsReader::ReadForClient() {
  SSL_CTX_set_options(ssl_, SSL_OP_IGNORE_UNEXPECTED_EOF);
  GNEISS_RETURN_IF_ERROR(ReadVersions());
  GNEISS_RETURN_IF_ERROR(ReadCiphers());
  GNEISS_RETURN_IF_ERROR(ReadTrust());
  const bool has_key =
      settings_.Find("ssl.keystore.key") || settings_.Find("ssl.keystore.location");
  return has_key ? ReadKey() : Status();
}

bool TlsSettingsReader::VerifiesHost() const {
  constexpr const char* kKey = "ssl.endpoint.identification.algorithm";
  return !settings_.IsBlank(kKey) && settings_.Text(kKey) != "none";
}

}  // namespace gneiss::server
