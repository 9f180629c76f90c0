// SPDX-License-Identifier: Apache-2.0
#include "server/security/key_store.h"

#include <algorithm>
#include <utility>

#include <openssl/err.h>
#include <openssl/pem.h>
#include <openssl/pkcs12.h>
#include <openssl/provider.h>
#include <openssl/x509v3.h>

#include "server/base/text.h"
#include "server/security/java_key_store.h"

namespace gneiss::server {
namespace {

std::unexpected<Error> Unreadable(std::string why) {
  return Fail(Errc::kInvalidArgument, std::move(why));
}

struct FreeStore {
  void operator()(PKCS12* store) const { PKCS12_free(store); }
  void operator()(BIO* bio) const { BIO_free(bio); }
  void operator()(ASN1_OBJECT* object) const { ASN1_OBJECT_free(object); }
  void operator()(STACK_OF(PKCS7) * safes) const { sk_PKCS7_pop_free(safes, PKCS7_free); }
  void operator()(STACK_OF(PKCS12_SAFEBAG) * bags) const {
    sk_PKCS12_SAFEBAG_pop_free(bags, PKCS12_SAFEBAG_free);
  }
};
using Pkcs12 = std::unique_ptr<PKCS12, FreeStore>;
using Memory = std::unique_ptr<BIO, FreeStore>;
using Bags = std::unique_ptr<STACK_OF(PKCS12_SAFEBAG), FreeStore>;

Memory Open(std::string_view bytes) {
  return Memory(BIO_new_mem_buf(bytes.data(), static_cast<int>(bytes.size())));
}

// Never asks at the terminal, as OpenSSL does by itself.
int GivePassword(char* to, int size, int, void* from) {
  const auto& password = *static_cast<const std::optional<std::string>*>(from);
  if (!password || password->size() > static_cast<std::size_t>(size)) return -1;
  return static_cast<int>(password->copy(to, password->size()));
}

// Old tools encrypt with algorithms that OpenSSL 3 keeps apart, and loads upon request.
void LoadOldAlgorithms() {
  using Provider =
      std::unique_ptr<OSSL_PROVIDER,
                      decltype([](OSSL_PROVIDER* provider) { OSSL_PROVIDER_unload(provider); })>;
  // Without them the key store cannot be read, which is said there.
  static const Provider present(OSSL_PROVIDER_load(nullptr, "default"));
  static const Provider old(OSSL_PROVIDER_load(nullptr, "legacy"));
}

constexpr std::string_view kPemBegin = "-----BEGIN ", kPemDashes = "-----";

// The lines between BEGIN and END, in the form that OpenSSL requires.
std::string PemLines(std::string_view body) {
  constexpr std::size_t kLineBytes = 64;
  std::string lines;
  if (body.contains(
          ':')) {  // an encrypted key of PKCS #1 has headers, and an empty line behind them
    for (const std::string_view line : Split(Trim(body), '\n')) lines.append(Trim(line)) += '\n';
    return lines;
  }
  std::string letters(body);
  std::erase_if(letters, [](char c) { return static_cast<unsigned char>(c) <= ' '; });
  for (std::size_t at = 0; at < letters.size(); at += kLineBytes) {
    lines.append(letters, at, kLineBytes) += '\n';
  }
  return lines;
}

// Kafka ignores white space in PEM: YAML indents the lines, and properties files join them.
std::string NormalizedPem(std::string_view text) {
  std::string pem;
  for (std::size_t begin = 0; (begin = text.find(kPemBegin)) != text.npos;) {
    const std::size_t label_end = text.find(kPemDashes, begin + kPemBegin.size());
    const std::size_t body = label_end == text.npos ? text.npos : label_end + kPemDashes.size();
    const std::size_t end = text.find("-----END ", body);
    if (end == text.npos)
      return pem.append(text.substr(begin));  // truncated, which OpenSSL reports
    const std::string_view label = text.substr(0, body).substr(begin + kPemBegin.size());
    const bool is_comment = Trim(text.substr(text.rfind('\n', begin) + 1)).starts_with('#');
    if (!is_comment) {
      pem.append(kPemBegin).append(label) += '\n';
      pem.append(PemLines(text.substr(body, end - body))).append("-----END ").append(label) += '\n';
    }
    text.remove_prefix(end);
  }
  return pem;
}

Result<std::vector<Certificate>> ReadPemCertificates(std::string_view text) {
  const Memory in = Open(text);
  std::optional<std::string> password;
  std::vector<Certificate> certificates;
  while (X509* const certificate = PEM_read_bio_X509(in.get(), nullptr, &GivePassword, &password)) {
    certificates.emplace_back(certificate);
  }
  const unsigned long end = ERR_peek_last_error();
  ERR_clear_error();
  if (ERR_GET_REASON(end) != PEM_R_NO_START_LINE) return Unreadable("a certificate is damaged");
  return certificates;
}

Result<KeyStore> ReadPem(std::string_view text, const StorePasswords& passwords) {
  KeyStore store;
  std::optional<std::string> password = passwords.key ? passwords.key : passwords.store;
  if (text.contains("PRIVATE KEY-----")) {
    const auto read = [&] {
      store.key.reset(PEM_read_bio_PrivateKey(Open(text).get(), nullptr, &GivePassword, &password));
      return store.key != nullptr;
    };
    if (!read()) LoadOldAlgorithms();
    if (store.key == nullptr && !read()) {
      return Unreadable(password ? "the key cannot be read with this ssl.key.password"
                                 : "the key cannot be read; if it is encrypted, give "
                                   "ssl.key.password");
    }
  }
  auto& certificates = store.key == nullptr ? store.others : store.chain;
  GNEISS_ASSIGN_OR_RETURN(certificates, ReadPemCertificates(text));
  return store;
}

// Whose check would take minutes. The bound is Java's.
bool HasAbsurdSum(const PKCS12& store) {
  constexpr long kIterationsMax = 5'000'000;
  const ASN1_INTEGER* iterations = nullptr;
  PKCS12_get0_mac(nullptr, nullptr, nullptr, &iterations, &store);
  if (iterations == nullptr) return false;  // there is no sum, or of one
  const long count = ASN1_INTEGER_get(iterations);
  return count < 1 || count > kIterationsMax;
}

Result<Pkcs12> OpenPkcs12(std::string_view bytes, const char* password) {
  const auto* begin = reinterpret_cast<const unsigned char*>(bytes.data());
  Pkcs12 parsed(d2i_PKCS12(nullptr, &begin, static_cast<long>(bytes.size())));
  if (parsed == nullptr || HasAbsurdSum(*parsed)) {
    return Unreadable("the PKCS12 key store is damaged");
  }
  if (PKCS12_mac_present(parsed.get()) == 1 && password != nullptr &&
      PKCS12_verify_mac(parsed.get(), password, -1) != 1) {
    LoadOldAlgorithms();
    if (PKCS12_verify_mac(parsed.get(), password, -1) != 1) {
      return Unreadable("the password is wrong");
    }
  }
  return parsed;
}

std::unexpected<Error> UndecryptablePkcs12(const char* password) {
  return Unreadable(password == nullptr ? "the key store has a password, which is not given"
                                        : "the PKCS12 key store cannot be read: " + OpenSslError());
}

// PKCS #12 keeps all certificates together. Moves the issuers of the key's own into its chain.
void FollowIssuers(KeyStore& store) {
  while (!store.chain.empty() && X509_self_signed(store.chain.back().get(), 0) != 1) {
    const auto issuer = std::ranges::find_if(store.others, [&store](const Certificate& one) {
      return X509_check_issued(one.get(), store.chain.back().get()) == X509_V_OK;
    });
    if (issuer == store.others.end()) return;
    store.chain.push_back(std::move(*issuer));
    store.others.erase(issuer);
    // It may be a trusted entry as well.
    std::erase_if(store.others, [&store](const Certificate& one) {
      return X509_cmp(one.get(), store.chain.back().get()) == 0;
    });
  }
}

Result<KeyStore> ReadPkcs12(std::string_view bytes, const StorePasswords& passwords) {
  const char* const password = passwords.store ? passwords.store->c_str() : nullptr;
  GNEISS_ASSIGN_OR_RETURN(const Pkcs12 parsed, OpenPkcs12(bytes, password));
  EVP_PKEY* key = nullptr;
  X509* certificate = nullptr;
  STACK_OF(X509)* others = nullptr;
  if (PKCS12_parse(parsed.get(), password, &key, &certificate, &others) != 1) {
    LoadOldAlgorithms();
    ERR_clear_error();
    if (PKCS12_parse(parsed.get(), password, &key, &certificate, &others) != 1) {
      return UndecryptablePkcs12(password);
    }
  }
  KeyStore store;
  store.key.reset(key);
  if (certificate != nullptr) store.chain.emplace_back(certificate);
  while (sk_X509_num(others) > 0) store.others.emplace_back(sk_X509_shift(others));
  sk_X509_free(others);
  FollowIssuers(store);
  return store;
}

Bags UnpackBags(PKCS7* safe, const char* password) {
  if (PKCS7_type_is_data(safe)) return Bags(PKCS12_unpack_p7data(safe));
  if (Bags bags{PKCS12_unpack_p7encdata(safe, password, -1)}) return bags;
  LoadOldAlgorithms();
  ERR_clear_error();
  return Bags(PKCS12_unpack_p7encdata(safe, password == nullptr ? "" : password, -1));
}

// Whether a certificate belongs to a key, or has the attribute of Java's trusted entries.
bool IsStoreEntry(const PKCS12_SAFEBAG* bag) {
  const std::unique_ptr<ASN1_OBJECT, FreeStore> trusted_key_usage(
      OBJ_txt2obj("2.16.840.1.113894.746875.1.1", 1));
  return PKCS12_SAFEBAG_get0_attr(bag, NID_localKeyID) != nullptr ||
         X509at_get_attr_by_OBJ(PKCS12_SAFEBAG_get0_attrs(bag), trusted_key_usage.get(), -1) >= 0;
}

Result<std::vector<Certificate>> ReadPkcs12Trust(std::string_view bytes, const char* password) {
  GNEISS_ASSIGN_OR_RETURN(const Pkcs12 parsed, OpenPkcs12(bytes, password));
  const std::unique_ptr<STACK_OF(PKCS7), FreeStore> safes(PKCS12_unpack_authsafes(parsed.get()));
  std::vector<Certificate> trusted, issuers;
  bool has_key = false;
  for (int i = 0; i < sk_PKCS7_num(safes.get()); ++i) {
    const Bags bags = UnpackBags(sk_PKCS7_value(safes.get(), i), password);
    if (bags == nullptr) return UndecryptablePkcs12(password);
    for (int j = 0; j < sk_PKCS12_SAFEBAG_num(bags.get()); ++j) {
      const PKCS12_SAFEBAG* const bag = sk_PKCS12_SAFEBAG_value(bags.get(), j);
      const int kind = PKCS12_SAFEBAG_get_nid(bag);
      has_key = has_key || kind == NID_keyBag || kind == NID_pkcs8ShroudedKeyBag;
      if (Certificate one{PKCS12_SAFEBAG_get1_cert(bag)}) {
        (IsStoreEntry(bag) ? trusted : issuers).push_back(std::move(one));
      }
    }
  }
  if (!has_key) std::ranges::move(issuers, std::back_inserter(trusted));
  return trusted;
}

std::unexpected<Error> UnknownStoreType() {
  return Unreadable(
      "it is not a key store of type JKS, PKCS12 or PEM; convert it by keytool -importkeystore "
      "-srckeystore OLD -destkeystore NEW.p12 -deststoretype PKCS12");
}

}  // namespace

std::string AsDer(const X509& certificate) {
  unsigned char* bytes = nullptr;
  const int size = i2d_X509(&certificate, &bytes);
  std::string der(reinterpret_cast<const char*>(bytes),
                  static_cast<std::size_t>(std::max(0, size)));
  OPENSSL_free(bytes);
  return der;
}

std::string OpenSslError() {
  const unsigned long error = ERR_get_error();
  ERR_clear_error();
  const char* const reason = error == 0 ? nullptr : ERR_reason_error_string(error);
  return reason == nullptr ? "unknown" : reason;
}

Result<KeyStore> ReadKeyStore(std::string_view bytes, const StorePasswords& passwords) {
  ERR_clear_error();
  if (IsJavaKeyStore(bytes)) return ReadJavaKeyStore(bytes, passwords);
  if (bytes.contains(kPemBegin)) return ReadPem(NormalizedPem(bytes), passwords);
  if (bytes.starts_with('\x30')) return ReadPkcs12(bytes, passwords);
  return UnknownStoreType();
}

Result<std::vector<Certificate>> ReadTrustStore(std::string_view bytes,
                                                const std::optional<std::string>& password) {
  ERR_clear_error();
  Result<std::vector<Certificate>> trusted = UnknownStoreType();
  if (IsJavaKeyStore(bytes)) {
    trusted = ReadJavaTrustStore(bytes, password);
  } else if (bytes.contains(kPemBegin)) {
    trusted = ReadPemCertificates(NormalizedPem(bytes));
  } else if (bytes.starts_with('\x30')) {
    trusted = ReadPkcs12Trust(bytes, password ? password->c_str() : nullptr);
  }
  if (trusted && trusted->empty()) return Unreadable("it holds no certificate");
  return trusted;
}

}  // namespace gneiss::server
