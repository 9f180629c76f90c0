// SPDX-License-Identifier: Apache-2.0
#include "server/net/client/client_properties.h"

#include <cstdlib>
#include <filesystem>
#include <optional>
#include <utility>

#include <openssl/ssl.h>

#include "server/base/read_file.h"
#include "server/base/text.h"
#include "server/security/jaas_config.h"
#include "server/security/tls_settings_reader.h"
#include "server/security/tls_setup.h"

namespace gneiss::server {
namespace {

// A file, or the certificates among the files of a directory.
Result<std::string> ReadPemLocation(const std::string& path) {
  std::error_code error;
  if (!std::filesystem::is_directory(path, error)) return ReadFileBytes(path);
  std::string all;
  for (const auto& entry : std::filesystem::directory_iterator(path, error)) {
    if (!entry.is_regular_file(error)) continue;
    // OpenSSL only looks at the names that `openssl rehash` makes, such as 5ed36f99.0.
    if (!ParseNumber<std::uint32_t>(entry.path().stem().string(), 16)) continue;
    all += ReadFileBytes(entry.path().string()).value_or("") + "\n";
  }
  return all;
}

// Replaces one of Java's stores by librdkafka's NAME.pem and NAME.location, if these are given.
Status TranslatePem(const std::string& name, const std::string& store, const std::string& part,
                    ClientProperties& properties) {
  std::string pem = ClientProperty(properties, name + ".pem");
  const std::string path = ClientProperty(properties, name + ".location");
  if (!path.empty() && path != "probe") {
    GNEISS_ASSIGN_OR_RETURN(const std::string content, ReadPemLocation(path));
    if (!content.contains("-----BEGIN")) {
      return Fail(Errc::kInvalidArgument, name + ".location=" + path + ": it holds no PEM");
    }
    pem += "\n" + content;
  }
  if (pem.empty()) return {};
  properties[store + part] = std::move(pem);
  properties.erase(store + "location");
  return {};
}

void AddDefaultTrustStore(ClientProperties& properties) {
  if (!ClientProperty(properties, "ssl.truststore.location").empty() ||
      !ClientProperty(properties, "ssl.truststore.certificates").empty()) {
    return;
  }
  const std::string options = JavaOptionsOfEnvironment();
  properties["ssl.truststore.location"] = JavaPropertyIn(options, "javax.net.ssl.trustStore");
  properties["ssl.truststore.password"] =
      JavaPropertyIn(options, "javax.net.ssl.trustStorePassword");
}

// The content of a store tells its type, but a name that Java does not know is a mistake.
Status CheckStoreType(const ListenerSettings& settings, const std::string& store) {
  constexpr std::string_view kStoreTypes[] = {"JKS", "CASEEXACTJKS", "JCEKS", "PKCS12", "PEM"};
  if (!settings.Find(store + "location")) return {};
  if (IsAmong(kStoreTypes, UpperCase(settings.Text(store + "type")))) return {};
  return settings.Wrong(store + "type", "it must be one of " + Join(kStoreTypes, ", "));
}

// librdkafka's ssl.cipher.suites is an OpenSSL cipher list. Such a value is applied and removed.
Status ApplyLibrdkafkaTls(ClientProperties& properties, SSL_CTX* context) {
  const std::string ciphers = ClientProperty(properties, "ssl.cipher.suites");
  if (!ciphers.empty() && !ciphers.contains('_')) {
    if (SSL_CTX_set_cipher_list(context, ciphers.c_str()) != 1) {
      return Fail(Errc::kInvalidArgument, "ssl.cipher.suites=" + ciphers + ": " + OpenSslError());
    }
    properties.erase("ssl.cipher.suites");
  }
  if (const std::string crl = ClientProperty(properties, "ssl.crl.location"); !crl.empty()) {
    if (SSL_CTX_load_verify_file(context, crl.c_str()) != 1) {
      return Fail(Errc::kInvalidArgument, "ssl.crl.location=" + crl + ": " + OpenSslError());
    }
    X509_VERIFY_PARAM_set_flags(SSL_CTX_get0_param(context), X509_V_FLAG_CRL_CHECK);
  }
  if (LowerCase(ClientProperty(properties, "enable.ssl.certificate.verification")) == "false") {
    SSL_CTX_set_verify(context, SSL_VERIFY_NONE, nullptr);
  }
  GNEISS_RETURN_IF_ERROR(TranslatePem("ssl.ca", "ssl.truststore.", "certificates", properties));
  GNEISS_RETURN_IF_ERROR(TranslatePem("ssl.key", "ssl.keystore.", "key", properties));
  return TranslatePem("ssl.certificate", "ssl.keystore.", "certificate.chain", properties);
}

}  // namespace

std::string ClientProperty(const ClientProperties& properties, const std::string& name,
                           const std::string& fallback) {
  const auto found = properties.find(name);
  return found == properties.end() ? fallback : found->second;
}

std::string JavaOptionsOfEnvironment() {
  std::string options;  // later ones take precedence
  for (const char* name : {"JAVA_TOOL_OPTIONS", "JDK_JAVA_OPTIONS", "KAFKA_HEAP_OPTS",
                           "KAFKA_JVM_PERFORMANCE_OPTS", "KAFKA_OPTS", "_JAVA_OPTIONS"}) {
    if (const char* const value = std::getenv(name)) options.append(value) += ' ';
  }
  return options;
}

Result<SecurityProtocol> ReadClientProtocol(const ClientProperties& properties) {
  const std::string name = ClientProperty(properties, "security.protocol", "PLAINTEXT");
  if (const auto known = SecurityProtocolNamed(UpperCase(name))) return *known;
  return Fail(Errc::kInvalidArgument,
              "Invalid value " + name +
                  " for configuration security.protocol: String must be one of (case "
                  "insensitive): SASL_SSL, PLAINTEXT, SSL, SASL_PLAINTEXT");
}

Result<ClientTls> ReadClientTls(ClientProperties properties) {
  GNEISS_ASSIGN_OR_RETURN(const std::shared_ptr<ssl_ctx_st> context, NewTlsClientContext());
  GNEISS_RETURN_IF_ERROR(ApplyLibrdkafkaTls(properties, context.get()));
  AddDefaultTrustStore(properties);
  const ListenerSettings settings(properties, "");
  GNEISS_RETURN_IF_ERROR(CheckStoreType(settings, "ssl.truststore."));
  GNEISS_RETURN_IF_ERROR(CheckStoreType(settings, "ssl.keystore."));
  std::optional<Error> missing_file;
  const auto read_file = [&missing_file](const std::string& path) {
    Result<std::string> bytes = ReadFileBytes(path);
    if (!bytes) missing_file = bytes.error();
    return bytes;
  };
  TlsSettingsReader reader(settings, read_file, context.get());
  if (const Status read = reader.ReadForClient(); !read) {
    return std::unexpected(missing_file.value_or(read.error()));
  }
  // Many client files still list TLSv1 and TLSv1.1, which Java has disabled.
  if (SSL_CTX_get_min_proto_version(context.get()) < TLS1_2_VERSION) {
    SSL_CTX_set_min_proto_version(context.get(), TLS1_2_VERSION);
  }
  return ClientTls{context, reader.VerifiesHost() ? HostCheck::kYes : HostCheck::kNo};
}

}  // namespace gneiss::server
