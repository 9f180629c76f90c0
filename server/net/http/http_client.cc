// SPDX-License-Identifier: Apache-2.0
#include "server/net/http/http_client.h"

#include <algorithm>
#include <array>
#include <cstddef>
#include <memory>
#include <new>
#include <optional>
#include <utility>

#include <openssl/err.h>
#include <openssl/ssl.h>
#include <openssl/x509.h>

#include "server/base/curl_library.h"
#include "server/base/system_cas.h"
#include "server/base/text.h"
#include "server/base/version.h"
#include "server/net/http/http_url.h"

namespace gneiss::server {
namespace {

constexpr std::size_t kBodyBytesMax = 1 << 20;
constexpr long kRedirectsMax = 5;

std::unexpected<Error> NoAnswer(const std::string& why) {
  return Fail(Errc::kNotFound, "HTTP request failed: " + why);
}

std::shared_ptr<SSL_CTX> ContextThatTrusts(const std::vector<std::string>& certificates) {
  const std::shared_ptr<SSL_CTX> context(::SSL_CTX_new(::TLS_client_method()), ::SSL_CTX_free);
  if (context == nullptr) throw std::bad_alloc();
  if (certificates.empty()) {
    ::SSL_CTX_set_default_verify_paths(context.get());
    const std::string more = CaFileBeyond(::X509_get_default_cert_file());
    if (!more.empty()) ::SSL_CTX_load_verify_file(context.get(), more.c_str());
  }
  X509_STORE* const store = ::SSL_CTX_get_cert_store(context.get());
  ::X509_STORE_set_flags(store, X509_V_FLAG_PARTIAL_CHAIN);  // as in Java, any entry is an anchor
  for (const std::string& der : certificates) {
    const auto* bytes = reinterpret_cast<const unsigned char*>(der.data());
    X509* const certificate = ::d2i_X509(nullptr, &bytes, static_cast<long>(der.size()));
    if (certificate != nullptr) ::X509_STORE_add_cert(store, certificate);
    ::X509_free(certificate);
  }
  ::ERR_clear_error();
  ::SSL_CTX_set_verify(context.get(), SSL_VERIFY_PEER, nullptr);
  return context;
}

bool CopyCiphers(const SSL_CTX* from, SSL_CTX* to) {
  std::string old, modern;
  const STACK_OF(SSL_CIPHER)* const ciphers = ::SSL_CTX_get_ciphers(from);
  for (int i = 0; i < sk_SSL_CIPHER_num(ciphers); ++i) {
    const std::string name = ::SSL_CIPHER_get_name(sk_SSL_CIPHER_value(ciphers, i));
    (name.starts_with("TLS_") ? modern : old) += name + ":";
  }
  return (old.empty() || ::SSL_CTX_set_cipher_list(to, old.c_str()) == 1) &&
         (modern.empty() || ::SSL_CTX_set_ciphersuites(to, modern.c_str()) == 1);
}

// libcurl makes its own context, and cannot read Java's stores. The verify store overrules whatever
// libcurl loads.
CURLcode CopyTlsSettings(CURL*, void* of_curl, void* ours) try {
  auto* const to = static_cast<SSL_CTX*>(of_curl);
  auto* const from = static_cast<SSL_CTX*>(ours);
  X509* const certificate = ::SSL_CTX_get0_certificate(from);
  STACK_OF(X509)* chain = nullptr;
  SSL_CTX_get0_chain_certs(from, static_cast<void*>(&chain));
  constexpr auto kOwnOptions = SSL_OP_IGNORE_UNEXPECTED_EOF | SSL_OP_NO_RENEGOTIATION;
  ::SSL_CTX_set_options(to, ::SSL_CTX_get_options(from) & kOwnOptions);
  const bool is_copied =
      SSL_CTX_set1_verify_cert_store(to, ::SSL_CTX_get_cert_store(from)) == 1 &&
      ::SSL_CTX_set1_param(to, ::SSL_CTX_get0_param(from)) == 1 &&
      SSL_CTX_set_min_proto_version(to, SSL_CTX_get_min_proto_version(from)) == 1 &&
      SSL_CTX_set_max_proto_version(to, SSL_CTX_get_max_proto_version(from)) == 1 &&
      CopyCiphers(from, to) &&
      (certificate == nullptr ||
       ::SSL_CTX_use_cert_and_key(to, certificate, ::SSL_CTX_get0_privatekey(from), chain, 1) == 1);
  return is_copied ? CURLE_OK : CURLE_SSL_CERTPROBLEM;
} catch (const std::bad_alloc&) {
  return CURLE_OUT_OF_MEMORY;
}

std::size_t AppendToBody(char* bytes, std::size_t, std::size_t size, void* data) try {
  auto& body = *static_cast<std::string*>(data);
  if (body.size() + size > kBodyBytesMax) return 0;
  body.append(bytes, size);
  return size;
} catch (const std::bad_alloc&) {
  return 0;
}

Result<std::string> BodyOrRejection(const HttpFetch& fetch, long status, std::string body) {
  const bool is_post = !fetch.form.empty();
  if (status == 200 || (is_post && status == 201)) return body;
  const std::string text = "HTTP status " + std::to_string(status);
  if (!is_post) return NoAnswer(text);
  const bool is_retriable = status / 100 == 5 || status == 408 || status == 429;
  return Fail(is_retriable ? Errc::kNotFound : Errc::kInvalidArgument, text + " " + Quotable(body));
}

}  // namespace

Result<std::string> FetchBody(const HttpFetch& fetch) {
  const std::optional<HttpUrl> url = ParseHttpUrl(fetch.url);
  if (!url) return Fail(Errc::kInvalidArgument, "not a valid HTTP URL");
  const CurlLibrary& curl = Curl();
  GNEISS_RETURN_IF_ERROR(curl.Check());
  const std::shared_ptr<SSL_CTX> tls = fetch.tls ? fetch.tls : ContextThatTrusts(fetch.trusted);
  const bool verifies = ::SSL_CTX_get_verify_mode(tls.get()) != SSL_VERIFY_NONE;
  std::string body, accept = "Accept: application/json";
  std::string authorization = "Authorization: " + fetch.authorization;
  curl_slist of_post{authorization.data(), nullptr};
  curl_slist headers{accept.data(), fetch.form.empty() ? nullptr : &of_post};
  std::array<char, CURL_ERROR_SIZE> error{};
  const std::unique_ptr<CURL, void (*)(CURL*)> handle(curl.create(), curl.destroy);
  if (handle == nullptr) throw std::bad_alloc();

  CURLcode code = CURLE_OK;
  const auto set = [&](CURLoption option, auto value) {
    if (code == CURLE_OK) code = curl.set(handle.get(), option, value);
  };
  set(CURLOPT_URL, fetch.url.c_str());
  set(CURLOPT_USERAGENT, (std::string("gneiss/") + kVersion).c_str());
  set(CURLOPT_HTTPHEADER, &headers);
  set(CURLOPT_PROXY, "");
  set(CURLOPT_NOSIGNAL, 1L);
  set(CURLOPT_TIMEOUT_MS, std::max(1L, static_cast<long>(fetch.timeout.count())));
  set(CURLOPT_WRITEFUNCTION, &AppendToBody);
  set(CURLOPT_WRITEDATA, &body);
  set(CURLOPT_ERRORBUFFER, error.data());
  for (const CURLoption option : {CURLOPT_CAINFO, CURLOPT_CAPATH}) set(option, nullptr);
  set(CURLOPT_SSL_VERIFYPEER, verifies ? 1L : 0L);
  set(CURLOPT_SSL_VERIFYHOST, verifies ? 2L : 0L);
  set(CURLOPT_SSL_CTX_FUNCTION, &CopyTlsSettings);
  set(CURLOPT_SSL_CTX_DATA, tls.get());
  if (fetch.form.empty()) {
    set(CURLOPT_FOLLOWLOCATION, 1L);
    set(CURLOPT_MAXREDIRS, kRedirectsMax);
    set(CURLOPT_REDIR_PROTOCOLS_STR, url->uses_tls ? "https" : "http,https");
  } else {
    set(CURLOPT_POSTFIELDS, fetch.form.c_str());
  }
  if (code == CURLE_OK) code = curl.perform(handle.get());

  long status = 0;
  curl.get(handle.get(), CURLINFO_RESPONSE_CODE, &status);
  if (code == CURLE_WRITE_ERROR) return NoAnswer("the response is larger than 1 MiB");
  if (code == CURLE_UNSUPPORTED_PROTOCOL && url->uses_tls && status / 100 == 3)
    return NoAnswer("refused a redirect from https to http or another scheme");
  if (code != CURLE_OK) return NoAnswer(error[0] != '\0' ? error.data() : curl.describe(code));
  return BodyOrRejection(fetch, status, std::move(body));
}

}  // namespace gneiss::server
