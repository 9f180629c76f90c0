// SPDX-License-Identifier: Apache-2.0
#include "server/tools/client_security.h"

#include <cstdlib>
#include <memory>
#include <optional>
#include <utility>
#include <vector>

#include <openssl/pem.h>
#include <openssl/x509_vfy.h>

#include "server/config/config_providers.h"
#include "server/security/jaas_config.h"
#include "server/security/key_store.h"
#include "server/tools/failure.h"
#include "server/tools/files.h"
#include "server/tools/text.h"

namespace gneiss::tools {
namespace {

Failure BadClientConfig(const std::string& text) {
  return {"org.apache.kafka.common.config.ConfigException", text};
}

template <class T>
T ValidConfig(Result<T> result, const std::string& source) {
  if (!result) throw BadClientConfig(source + ": " + result.error().detail);
  return std::move(*result);
}

std::optional<std::string> GivenValue(const Properties& settings, const std::string& name) {
  const std::string value = ValueOf(settings, name);
  return value.empty() ? std::nullopt : std::optional(value);
}

template <class Write>
std::string InPem(const Write& write) {
  const std::unique_ptr<BIO, decltype(&BIO_free)> out(BIO_new(BIO_s_mem()), &BIO_free);
  write(out.get());
  char* text = nullptr;
  const long size = BIO_get_mem_data(out.get(), &text);
  return {text, static_cast<std::size_t>(size)};
}

std::string CertificatesInPem(const std::vector<server::Certificate>& certificates) {
  return InPem([&](BIO* out) {
    for (const server::Certificate& one : certificates) PEM_write_bio_X509(out, one.get());
  });
}

struct GivenStore {
  std::string source;  // for errors
  std::string bytes;
};

std::optional<GivenStore> FindStore(const Properties& settings, const std::string& text_key,
                                    const std::string& location_key) {
  const auto text = GivenValue(settings, text_key), path = GivenValue(settings, location_key);
  if (text && path) throw BadClientConfig("give either " + location_key + " or " + text_key);
  if (path) return GivenStore{location_key + "=" + *path, ReadFile(*path)};
  return text ? std::optional(GivenStore{text_key, *text}) : std::nullopt;
}

Properties LoginOptions(const Properties& settings) {
  if (const auto text = GivenValue(settings, "sasl.jaas.config")) {
    const auto modules = ValidConfig(server::ParseJaasConfig(*text), "sasl.jaas.config");
    if (modules.size() != 1) throw BadClientConfig("sasl.jaas.config must have one login module");
    return modules.front().options;
  }
  const char* const java_options = std::getenv("KAFKA_OPTS");
  const std::string path = server::JaasFileIn(java_options == nullptr ? "" : java_options);
  if (!path.empty()) {
    auto sections = ValidConfig(server::ParseJaasFile(ReadFile(path)), path);
    if (const auto& own = sections["KafkaClient"]; !own.empty()) return own.front().options;
  }
  return {{"username", ValueOf(settings, "sasl.username")},
          {"password", ValueOf(settings, "sasl.password")}};
}

}  // namespace

Properties ResolveClientSettings(const Properties& given) {
  Properties settings = ValidConfig(server::ResolveVariables(given), "config.providers");
  std::erase_if(settings,
                [](const auto& one) { return one.first.starts_with("config.providers"); });
  for (auto& [name, value] : settings) value = std::string(TrimWhitespace(value));
  return settings;
}

server::SecurityProtocol ProtocolOf(const Properties& settings) {
  const std::string name = ValueOf(settings, "security.protocol", "PLAINTEXT");
  if (const auto protocol = server::SecurityProtocolNamed(UpperCase(name))) return *protocol;
  throw BadClientConfig("Invalid value " + name +
                        " for configuration security.protocol: String must be one of (case "
                        "insensitive): SASL_SSL, PLAINTEXT, SSL, SASL_PLAINTEXT");
}

server::SaslLogin LoginOf(const Properties& settings) {
  const Properties options = LoginOptions(settings);
  return {.mechanism = ValueOf(settings, "sasl.mechanism"),
          .user = ValueOf(options, "username"),
          .password = ValueOf(options, "password"),
          .by_token = LowerCase(ValueOf(options, "tokenauth")) == "true"};
}

Properties StoresOf(const Properties& settings) {
  Properties stores;
  if (const auto given =
          FindStore(settings, "ssl.truststore.certificates", "ssl.truststore.location")) {
    const auto password = GivenValue(settings, "ssl.truststore.password");
    stores["ssl.ca.pem"] = CertificatesInPem(
        ValidConfig(server::ReadTrustStore(given->bytes, password), given->source));
  }
  auto given = FindStore(settings, "ssl.keystore.key", "ssl.keystore.location");
  if (!given) return stores;
  if (given->source == "ssl.keystore.key") {
    given->bytes += "\n" + ValueOf(settings, "ssl.keystore.certificate.chain");
  }
  const server::StorePasswords passwords{.store = GivenValue(settings, "ssl.keystore.password"),
                                         .key = GivenValue(settings, "ssl.key.password")};
  const server::KeyStore own =
      ValidConfig(server::ReadKeyStore(given->bytes, passwords), given->source);
  if (own.key == nullptr || own.chain.empty()) {
    throw BadClientConfig(given->source + ": it must hold a key and its certificate");
  }
  stores["ssl.certificate.pem"] = CertificatesInPem(own.chain);
  stores["ssl.key.pem"] = InPem([&](BIO* out) {
    PEM_write_bio_PrivateKey(out, own.key.get(), nullptr, nullptr, 0, nullptr, nullptr);
  });
  return stores;
}

void TrustPartialChains() {
  X509_VERIFY_PARAM* const defaults = X509_VERIFY_PARAM_new();
  if (defaults == nullptr) throw std::bad_alloc();
  X509_VERIFY_PARAM_set1(defaults, X509_VERIFY_PARAM_lookup("default"));
  X509_VERIFY_PARAM_set1_name(defaults, "default");
  X509_VERIFY_PARAM_set_flags(defaults, X509_V_FLAG_PARTIAL_CHAIN);
  X509_VERIFY_PARAM_add0_table(defaults);
  X509_VERIFY_PARAM_lookup("default");  // sorts the table, which threads must not do at once
}

}  // namespace gneiss::tools
