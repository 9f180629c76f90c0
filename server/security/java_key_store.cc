// SPDX-License-Identifier: Apache-2.0
#include "server/security/java_key_store.h"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <string>
#include <utility>

#include <openssl/pkcs12.h>
#include <openssl/sha.h>

#include "server/security/hashes.h"

// The format: a magic number, a version and the count of entries; each entry is a private key with
// its chain, or a trusted certificate; at the end the SHA-1 of password, a phrase and all before.
// A key is encrypted by a scheme of Java's own, a stream of SHA-1 sums of password and salt.
// JCEKS differs in the magic number, and encrypts keys by PBEWithMD5AndTripleDES.

namespace gneiss::server {
namespace {

constexpr std::string_view kMagic = "\xfe\xed\xfe\xed";
constexpr std::string_view kJceksMagic = "\xce\xce\xce\xce";
constexpr std::string_view kPhrase = "Mighty Aphrodite";
constexpr std::uint32_t kPrivateKey = 1, kTrustedCertificate = 2;  // types of entries

std::unexpected<Error> Damaged() {
  return Fail(Errc::kInvalidArgument, "the key store is damaged: it ends too early");
}

std::string Sha1(std::string_view a, std::string_view b, std::string_view c = {}) {
  const std::string all = std::string(a) + std::string(b) + std::string(c);
  std::string sum(SHA_DIGEST_LENGTH, '\0');
  SHA1(reinterpret_cast<const unsigned char*>(all.data()), all.size(),
       reinterpret_cast<unsigned char*>(sum.data()));
  return sum;
}

// From UTF-8 to Java's UTF-16, big-endian.
std::string TwoBytesEach(std::string_view password) {
  int size = 0;  // with two zero bytes at the end
  unsigned char* const bytes =
      OPENSSL_utf82uni(password.data(), static_cast<int>(password.size()), nullptr, &size);
  if (bytes == nullptr) return "";
  std::string wide(reinterpret_cast<const char*>(bytes), static_cast<std::size_t>(size - 2));
  OPENSSL_free(bytes);
  return wide;
}

class JavaReader {
 public:
  explicit JavaReader(std::string_view rest) : rest_(rest) {}

  // Numbers are big-endian. What is beyond the end is empty, and noted.
  std::uint64_t Number(std::size_t size) {
    std::uint64_t number = 0;
    for (const char c : Bytes(size)) number = number << 8 | static_cast<unsigned char>(c);
    return number;
  }
  std::string_view Bytes(std::size_t size) {
    failed_ = failed_ || size > rest_.size();
    if (failed_) return {};
    const std::string_view bytes = rest_.substr(0, size);
    rest_.remove_prefix(size);
    return bytes;
  }
  std::string_view Text() { return Bytes(Number(2)); }
  std::string_view Block() { return Bytes(Number(4)); }
  bool failed() const { return failed_; }

 private:
  std::string_view rest_;
  bool failed_ = false;
};

Certificate ReadCertificate(JavaReader& in) {
  in.Text();  // its type, X.509
  const std::string_view block = in.Block();
  const auto* bytes = reinterpret_cast<const unsigned char*>(block.data());
  return Certificate(d2i_X509(nullptr, &bytes, static_cast<long>(block.size())));
}

std::unexpected<Error> WrongKeyPassword() {
  return Fail(Errc::kInvalidArgument, "the password of the key is wrong (ssl.key.password)");
}

std::string OctetsOf(const ASN1_OCTET_STRING* octets) {
  return {reinterpret_cast<const char*>(ASN1_STRING_get0_data(octets)),
          static_cast<std::size_t>(ASN1_STRING_length(octets))};
}

// `all` is salt, encrypted key and checksum.
Result<std::string> DecryptJksKey(const std::string& all, std::string_view password) {
  constexpr std::size_t kSum = SHA_DIGEST_LENGTH;
  if (all.size() < 2 * kSum) return Damaged();
  std::string key = all.substr(kSum, all.size() - 2 * kSum);
  std::string pad = all.substr(0, kSum);
  for (std::size_t i = 0; i < key.size(); ++i) {
    if (i % kSum == 0) pad = Sha1(password, pad);
    key[i] = static_cast<char>(key[i] ^ pad[i % kSum]);
  }
  if (Sha1(password, key) != all.substr(all.size() - kSum)) return WrongKeyPassword();
  return key;
}

// The Triple DES key and then the IV: each half of the salt, hashed repeatedly with the password.
Result<std::string> DeriveJceksSecret(const X509_ALGOR& algorithm, std::string_view password) {
  constexpr long kIterationsMax = 5'000'000;  // as in Java
  constexpr std::size_t kHalfSalt = 4, kMd5Bytes = 16;
  const std::unique_ptr<PBEPARAM, decltype(&PBEPARAM_free)> parameters(
      static_cast<PBEPARAM*>(
          ASN1_TYPE_unpack_sequence(ASN1_ITEM_rptr(PBEPARAM), algorithm.parameter)),
      &PBEPARAM_free);
  if (parameters == nullptr) return Damaged();
  const std::string salt = OctetsOf(parameters->salt);
  const long iterations = ASN1_INTEGER_get(parameters->iter);
  if (salt.size() != 2 * kHalfSalt || iterations < 1 || iterations > kIterationsMax)
    return Damaged();
  const std::unique_ptr<EVP_MD, decltype(&EVP_MD_free)> md5(EVP_MD_fetch(nullptr, "MD5", nullptr),
                                                            &EVP_MD_free);
  if (md5 == nullptr) return Fail(Errc::kInvalidArgument, "JCEKS needs MD5, which is disabled");
  std::string secret;
  for (std::string hashed : {salt.substr(0, kHalfSalt), salt.substr(kHalfSalt)}) {
    for (long i = 0; i < iterations; ++i) {
      unsigned char digest[kMd5Bytes] = {};
      hashed += password;
      EVP_Digest(hashed.data(), hashed.size(), digest, nullptr, md5.get(), nullptr);
      hashed.assign(reinterpret_cast<const char*>(digest), kMd5Bytes);
    }
    secret += hashed;
  }
  return secret;
}

Result<std::string> DecryptJceksKey(const std::string& encrypted, const X509_ALGOR& algorithm,
                                    std::string_view password) {
  constexpr std::size_t kDesKeyBytes = 24;
  GNEISS_ASSIGN_OR_RETURN(const std::string derived, DeriveJceksSecret(algorithm, password));
  const auto* const secret = reinterpret_cast<const unsigned char*>(derived.data());
  const std::unique_ptr<EVP_CIPHER_CTX, decltype(&EVP_CIPHER_CTX_free)> cipher(
      EVP_CIPHER_CTX_new(), &EVP_CIPHER_CTX_free);
  std::string key(encrypted.size() + EVP_MAX_BLOCK_LENGTH, '\0');
  auto* const out = reinterpret_cast<unsigned char*>(key.data());
  const auto* const in = reinterpret_cast<const unsigned char*>(encrypted.data());
  int size = 0, last = 0;
  if (cipher == nullptr ||
      EVP_DecryptInit(cipher.get(), EVP_des_ede3_cbc(), secret, secret + kDesKeyBytes) != 1 ||
      EVP_DecryptUpdate(cipher.get(), out, &size, in, static_cast<int>(encrypted.size())) != 1 ||
      EVP_DecryptFinal(cipher.get(), out + size, &last) != 1) {
    return WrongKeyPassword();
  }
  key.resize(static_cast<std::size_t>(size) + static_cast<std::size_t>(last));
  return key;
}

// `block` is an EncryptedPrivateKeyInfo of PKCS #8. Only the algorithm of JCEKS has parameters.
Result<PrivateKey> Decrypt(std::string_view block, std::string_view password) {
  const auto* bytes = reinterpret_cast<const unsigned char*>(block.data());
  const std::unique_ptr<X509_SIG, decltype(&X509_SIG_free)> info(
      d2i_X509_SIG(nullptr, &bytes, static_cast<long>(block.size())), &X509_SIG_free);
  if (info == nullptr) return Damaged();
  const X509_ALGOR* algorithm = nullptr;
  const ASN1_OCTET_STRING* content = nullptr;
  X509_SIG_get0(info.get(), &algorithm, &content);
  const bool is_jceks =
      algorithm->parameter != nullptr && algorithm->parameter->type == V_ASN1_SEQUENCE;
  GNEISS_ASSIGN_OR_RETURN(const std::string key,
                          is_jceks ? DecryptJceksKey(OctetsOf(content), *algorithm, password)
                                   : DecryptJksKey(OctetsOf(content), TwoBytesEach(password)));
  const auto* plain = reinterpret_cast<const unsigned char*>(key.data());
  PKCS8_PRIV_KEY_INFO* const parsed =
      d2i_PKCS8_PRIV_KEY_INFO(nullptr, &plain, static_cast<long>(key.size()));
  PrivateKey result(parsed == nullptr ? nullptr : EVP_PKCS82PKEY(parsed));
  PKCS8_PRIV_KEY_INFO_free(parsed);
  if (result == nullptr) return Fail(Errc::kInvalidArgument, "its key cannot be read");
  return result;
}

// Without `key_password` a key entry counts as a trusted entry of its first certificate.
Status ReadEntry(JavaReader& in, const std::optional<std::string>& key_password, KeyStore& store) {
  const std::uint64_t type = in.Number(4);
  in.Text();     // alias
  in.Number(8);  // time of creation
  if (type == kTrustedCertificate) {
    store.others.push_back(ReadCertificate(in));
    return in.failed() || store.others.back() == nullptr ? Status(Damaged()) : Status();
  }
  if (type != kPrivateKey) return Damaged();
  const std::string_view key = in.Block();
  const std::uint64_t count = in.Number(4);
  std::vector<Certificate> chain;
  for (std::uint64_t i = 0; i < count && !in.failed(); ++i) {
    chain.push_back(ReadCertificate(in));
    if (chain.back() == nullptr) return Damaged();
  }
  if (in.failed()) return Damaged();
  if (!key_password && !chain.empty()) store.others.push_back(std::move(chain.front()));
  if (!key_password || store.key != nullptr) return {};
  GNEISS_ASSIGN_OR_RETURN(store.key, Decrypt(key, *key_password));
  store.chain = std::move(chain);
  return {};
}

Result<KeyStore> ReadEntries(std::string_view bytes, const StorePasswords& passwords) {
  constexpr std::size_t kSum = SHA_DIGEST_LENGTH;
  if (bytes.size() < kMagic.size() + kSum) return Damaged();
  const std::string_view content = bytes.substr(0, bytes.size() - kSum);
  const std::string password = TwoBytesEach(passwords.store.value_or(""));
  if (passwords.store && Sha1(password, kPhrase, content) != bytes.substr(content.size())) {
    return Fail(Errc::kInvalidArgument, "the password is wrong, or the key store is damaged");
  }
  JavaReader in(content.substr(kMagic.size()));
  in.Number(4);  // version
  const std::uint64_t count = in.Number(4);
  if (in.failed()) return Damaged();
  KeyStore store;

  for (std::uint64_t i = 0; i < count; ++i) {
    GNEISS_RETURN_IF_ERROR(ReadEntry(in, passwords.key, store));
  }
  return store;
}

}  // namespace

bool IsJavaKeyStore(std::string_view bytes) {
  return bytes.starts_with(kMagic) || bytes.starts_with(kJceksMagic);
}

Result<KeyStore> ReadJavaKeyStore(std::string_view bytes, const StorePasswords& passwords) {
  return ReadEntries(bytes, {.store = passwords.store,
                             .key = passwords.key.value_or(passwords.store.value_or(""))});
}

Result<std::vector<Certificate>> ReadJavaTrustStore(std::string_view bytes,
                                                    const std::optional<std::string>& password) {
  GNEISS_ASSIGN_OR_RETURN(KeyStore store, ReadEntries(bytes, {.store = password, .key = {}}));
  return std::move(store.others);
}

}  // namespace gneiss::server
