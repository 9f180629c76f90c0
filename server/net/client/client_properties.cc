// SPDX-License-Identifier: Apache-2.0
#include "server/net/client/client_properties.h"

#include <cstdlib>
#include <optional>
#include <utility>
#include <vector>

#include <openssl/pem.h>
#include <openssl/ssl.h>

#include "protocol/base/text.h"
#include "server/base/read_file.h"
#include "server/security/jaas_config.h"
#include "server/security/key_store.h"
#include "server/security/tls_setup.h"

namespace gneiss::server {
namespace {

std::string Property(const ClientProperties& properties, const std::string& name,
                     const char* fallback = "") {
  const auto found = properties.find(name);
  return found == properties.end() ? std::string(fallback) : found->second;
}

std::optional<std::string> NonEmptyProperty(const ClientProperties& properties,
                                            const std::string& name) {
  const std::string value = Property(properties, name);
  return value.empty() ? std::nullopt : std::optional(value);
}

// Names the setting or file in an error.
template <class T>
Result<T> WithSource(const std::string& source, Result<T> result,
                     Errc code = Errc::kInvalidArgument) {
  if (!result) return Fail(code, source + ": " + result.error().detail);
  return result;
}

Result<ClientProperties> LoginModuleOptions(const ClientProperties& properties) {
  if (const auto text = NonEmptyProperty(properties, "sasl.jaas.config")) {
    GNEISS_ASSIGN_OR_RETURN(const auto modules,
                            WithSource("sasl.jaas.config", ParseJaasConfig(*text)));
    if (modules.size() == 1) return modules.front().options;
    return Fail(Errc::kInvalidArgument, "sasl.jaas.config must have one login module");
  }
  const char* const java_options = std::getenv("KAFKA_OPTS");
  const std::string path = JaasFileIn(java_options == nullptr ? "" : java_options);
  if (!path.empty()) {
    GNEISS_ASSIGN_OR_RETURN(const std::string content, ReadFileBytes(path));
    GNEISS_ASSIGN_OR_RETURN(auto sections, WithSource(path, ParseJaasFile(content)));
    if (const auto& own = sections["KafkaClient"]; !own.empty()) return own.front().options;
  }
  return ClientProperties{{"username", Property(properties, "sasl.username")},
                          {"password", Property(properties, "sasl.password")}};
}

template <class Write>
std::string InPem(const Write& write) {
  const std::unique_ptr<BIO, decltype(&BIO_free)> out(BIO_new(BIO_s_mem()), &BIO_free);
  write(out.get());
  char* text = nullptr;
  const long size = BIO_get_mem_data(out.get(), &text);
  return {text, static_cast<std::size_t>(size)};
}

std::string CertificatesInPem(const std::vector<Certificate>& certificates) {
  return InPem([&](BIO* out) {
    for (const Certificate& one : certificates) PEM_write_bio_X509(out, one.get());
  });
}

struct GivenStore {
  std::string source;  // for errors; empty if no store is given
  std::string bytes;
};

Result<GivenStore> FindStore(const ClientProperties& properties, const std::string& text_key,
                             const std::string& location_key) {
  const auto text = NonEmptyProperty(properties, text_key);
  const auto path = NonEmptyProperty(properties, location_key);
  if (!path) return text ? GivenStore{text_key, *text} : GivenStore();
  if (text) return Fail(Errc::kInvalidArgument, "give either " + location_key + " or " + text_key);
  GNEISS_ASSIGN_OR_RETURN(std::string bytes, ReadFileBytes(*path));
  return GivenStore{location_key + "=" + *path, std::move(bytes)};
}

Status ConvertTrustStore(const ClientProperties& properties, ClientProperties& pem) {
  GNEISS_ASSIGN_OR_RETURN(
      const GivenStore given,
      FindStore(properties, "ssl.truststore.certificates", "ssl.truststore.location"));
  if (given.source.empty()) return {};
  const auto password = NonEmptyProperty(properties, "ssl.truststore.password");
  GNEISS_ASSIGN_OR_RETURN(const auto trusted,
                          WithSource(given.source, ReadTrustStore(given.bytes, password)));
  pem["ssl.ca.pem"] = CertificatesInPem(trusted);
  return {};
}

Status ConvertKeyStore(const ClientProperties& properties, ClientProperties& pem) {
  GNEISS_ASSIGN_OR_RETURN(GivenStore given,
                          FindStore(properties, "ssl.keystore.key", "ssl.keystore.location"));
  if (given.source.empty()) return {};
  if (given.source == "ssl.keystore.key") {
    given.bytes += "\n" + Property(properties, "ssl.keystore.certificate.chain");
  }
  const StorePasswords passwords{.store = NonEmptyProperty(properties, "ssl.keystore.password"),
                                 .key = NonEmptyProperty(properties, "ssl.key.password")};
  GNEISS_ASSIGN_OR_RETURN(const KeyStore own,
                          WithSource(given.source, ReadKeyStore(given.bytes, passwords)));
  if (own.key == nullptr || own.chain.empty()) {
    return Fail(Errc::kInvalidArgument, given.source + ": it must hold a key and its certificate");
  }
  pem["ssl.certificate.pem"] = CertificatesInPem(own.chain);
  pem["ssl.key.pem"] = InPem([&](BIO* out) {
    PEM_write_bio_PrivateKey(out, own.key.get(), nullptr, nullptr, 0, nullptr, nullptr);
  });
  return {};
}

Status CheckOpenSsl(bool succeeded, const std::string& source) {
  if (succeeded) return {};
  return Fail(Errc::kMalformed, source + ": " + TakeOpenSslErrorLine().value_or("unknown error"));
}

Status LoadAuthorities(SSL_CTX* context, const ClientProperties& properties) {
  const auto file = NonEmptyProperty(properties, "ssl.ca.location");
  const auto text = NonEmptyProperty(properties, "ssl.ca.pem");
  if (!file && !text) SSL_CTX_set_default_verify_paths(context);
  if (file) {
    GNEISS_RETURN_IF_ERROR(
        CheckOpenSsl(SSL_CTX_load_verify_locations(context, file->c_str(), nullptr) == 1, *file));
  }
  if (text) {
    GNEISS_ASSIGN_OR_RETURN(
        const auto trusted,
        WithSource("ssl.ca.pem", ReadTrustStore(*text, std::nullopt), Errc::kMalformed));
    TrustCertificates(context, trusted);
  }
  return {};
}

Status LoadKeyFiles(SSL_CTX* context, const ClientProperties& properties) {
  const std::string chain = Property(properties, "ssl.certificate.location");
  if (chain.empty()) return {};
  const std::string key = Property(properties, "ssl.key.location");
  std::string password = Property(properties, "ssl.key.password");
  SSL_CTX_set_default_passwd_cb_userdata(context, password.data());
  const bool loaded = SSL_CTX_use_certificate_chain_file(context, chain.c_str()) == 1 &&
                      SSL_CTX_use_PrivateKey_file(context, key.c_str(), SSL_FILETYPE_PEM) == 1;
  SSL_CTX_set_default_passwd_cb_userdata(context, nullptr);
  return CheckOpenSsl(loaded, chain);
}

Status LoadKeyPem(SSL_CTX* context, const ClientProperties& properties) {
  const std::string chain = Property(properties, "ssl.certificate.pem");
  if (chain.empty()) return {};
  const std::string key = Property(properties, "ssl.key.pem");
  const StorePasswords passwords{.store = {}, .key = Property(properties, "ssl.key.password")};
  GNEISS_ASSIGN_OR_RETURN(
      KeyStore own, WithSource("ssl.key.pem", ReadKeyStore(key, passwords), Errc::kMalformed));
  if (own.key == nullptr) return Fail(Errc::kMalformed, "ssl.key.pem: it must hold a key");
  GNEISS_ASSIGN_OR_RETURN(
      own.chain,
      WithSource("ssl.certificate.pem", ReadTrustStore(chain, std::nullopt), Errc::kMalformed));
  return CheckOpenSsl(UseKeyStore(context, own), "ssl.keystore.certificate.chain");
}

}  // namespace

Result<SecurityProtocol> ReadClientProtocol(const ClientProperties& properties) {
  const std::string name = Property(properties, "security.protocol", "PLAINTEXT");
  if (const auto known = SecurityProtocolNamed(UpperCase(name))) return *known;
  return Fail(Errc::kInvalidArgument,
              "Invalid value " + name +
                  " for configuration security.protocol: String must be one of (case "
                  "insensitive): SASL_SSL, PLAINTEXT, SSL, SASL_PLAINTEXT");
}

Result<SaslLogin> ReadClientCredentials(const ClientProperties& properties) {
  GNEISS_ASSIGN_OR_RETURN(const ClientProperties options, LoginModuleOptions(properties));
  return SaslLogin{.mechanism = Property(properties, "sasl.mechanism"),
                   .user = Property(options, "username"),
                   .password = Property(options, "password"),
                   .by_token = LowerCase(Property(options, "tokenauth")) == "true"};
}

Result<ClientProperties> ReadClientStoresAsPem(const ClientProperties& properties) {
  ClientProperties pem;
  GNEISS_RETURN_IF_ERROR(ConvertTrustStore(properties, pem));
  GNEISS_RETURN_IF_ERROR(ConvertKeyStore(properties, pem));
  return pem;
}

Result<ClientTls> ReadClientTls(ClientProperties properties) {
  GNEISS_ASSIGN_OR_RETURN(ClientProperties pem, ReadClientStoresAsPem(properties));
  properties.merge(pem);  // librdkafka's names take precedence
  ClientTls tls;
  GNEISS_ASSIGN_OR_RETURN(tls.context, NewTlsClientContext());
  GNEISS_RETURN_IF_ERROR(LoadAuthorities(tls.context.get(), properties));
  GNEISS_RETURN_IF_ERROR(LoadKeyFiles(tls.context.get(), properties));
  GNEISS_RETURN_IF_ERROR(LoadKeyPem(tls.context.get(), properties));
  const std::string check = Property(properties, "ssl.endpoint.identification.algorithm", "https");
  if (check.empty() || check == "none") tls.host_check = HostCheck::kNo;
  return tls;
}

}  // namespace gneiss::server
