// SPDX-License-Identifier: Apache-2.0
#include "server/tools/tls.h"

#include <array>
#include <memory>

#include <openssl/err.h>
#include <openssl/pem.h>
#include <openssl/ssl.h>

#include "server/net/client/secure_client.h"
#include "server/tools/client_security.h"
#include "server/tools/failure.h"
#include "server/tools/properties.h"

namespace gneiss::tools {
namespace {

template <auto kFree>
struct FreeWith {
  template <class T>
  void operator()(T* object) const {
    kFree(object);
  }
};
using Input = std::unique_ptr<BIO, FreeWith<BIO_free>>;
using Certificate = std::unique_ptr<X509, FreeWith<X509_free>>;
using Key = std::unique_ptr<EVP_PKEY, FreeWith<EVP_PKEY_free>>;

std::string Reason() {
  std::array<char, 256> text{};
  const unsigned long code = ERR_get_error();
  if (code == 0) return "the other side has ended the connection";
  ERR_error_string_n(code, text.data(), text.size());
  return text.data();
}

Failure Refused(const std::string& what) {
  return KafkaError("SslAuthenticationException", what + ": " + Reason());
}

void Require(bool done, const std::string& what) {
  if (!done) throw Refused(what);
}

void AddTrust(SSL_CTX* context, const Settings& settings) {
  const std::string file = ValueOf(settings, "ssl.ca.location");
  const std::string text = ValueOf(settings, "ssl.ca.pem");
  if (!file.empty()) {
    Require(SSL_CTX_load_verify_locations(context, file.c_str(), nullptr) == 1, file);
  } else if (text.empty()) {
    SSL_CTX_set_default_verify_paths(context);
  }
  const Input input(BIO_new_mem_buf(text.data(), static_cast<int>(text.size())));
  while (!text.empty()) {
    const Certificate certificate(PEM_read_bio_X509(input.get(), nullptr, nullptr, nullptr));
    if (!certificate) break;
    X509_STORE_add_cert(SSL_CTX_get_cert_store(context), certificate.get());
  }
  ERR_clear_error();
}

void AddIdentity(SSL_CTX* context, const Settings& settings) {
  std::string password = ValueOf(settings, "ssl.key.password");
  SSL_CTX_set_default_passwd_cb_userdata(context, password.data());  // only used below
  const std::string chain = ValueOf(settings, "ssl.certificate.location");
  const std::string key_file = ValueOf(settings, "ssl.key.location");
  if (!chain.empty()) {
    Require(SSL_CTX_use_certificate_chain_file(context, chain.c_str()) == 1 &&
                SSL_CTX_use_PrivateKey_file(context, key_file.c_str(), SSL_FILETYPE_PEM) == 1,
            chain);
  }
  const std::string certificate_text = ValueOf(settings, "ssl.certificate.pem");
  const std::string key_text = ValueOf(settings, "ssl.key.pem");
  if (!certificate_text.empty()) {
    const Input certificate_input(
        BIO_new_mem_buf(certificate_text.data(), static_cast<int>(certificate_text.size())));
    const Input key_input(BIO_new_mem_buf(key_text.data(), static_cast<int>(key_text.size())));
    const Certificate certificate(
        PEM_read_bio_X509(certificate_input.get(), nullptr, nullptr, nullptr));
    const Key key(PEM_read_bio_PrivateKey(key_input.get(), nullptr, nullptr, password.data()));
    Require(certificate && key && SSL_CTX_use_certificate(context, certificate.get()) == 1 &&
                SSL_CTX_use_PrivateKey(context, key.get()) == 1,
            "ssl.keystore.certificate.chain");
    while (const Certificate next{
        PEM_read_bio_X509(certificate_input.get(), nullptr, nullptr, nullptr)}) {
      SSL_CTX_add1_chain_cert(context, next.get());
    }
    ERR_clear_error();
  }
  SSL_CTX_set_default_passwd_cb_userdata(context, nullptr);
}

}  // namespace

void BeginTls(server::BlockingClient& client, const std::string& host, const Settings& settings) {
  Settings tls = settings;  // which may also name files as librdkafka does
  tls.merge(StoresOf(settings));
  const std::shared_ptr<SSL_CTX> context(SSL_CTX_new(TLS_client_method()), &SSL_CTX_free);
  Require(context != nullptr, "TLS");
  SSL_CTX_set_min_proto_version(context.get(), TLS1_2_VERSION);
  SSL_CTX_set_verify(context.get(), SSL_VERIFY_PEER, nullptr);
  AddTrust(context.get(), tls);
  AddIdentity(context.get(), tls);
  const std::string check = ValueOf(tls, "ssl.endpoint.identification.algorithm", "https");
  const bool checks_host = !check.empty() && check != "none";
  const Status begun = server::BeginTls(
      client, context, host, checks_host ? server::HostCheck::kYes : server::HostCheck::kNo);
  if (begun) return;
  if (begun.error().code == Errc::kTimedOut) throw TimedOut(begun.error().detail);
  throw KafkaError("SslAuthenticationException", "SSL handshake failed: " + begun.error().detail);
}

}  // namespace gneiss::tools
