// SPDX-License-Identifier: Apache-2.0
#include "server/remote/s3_store.h"

#include <openssl/evp.h>
#include <re2/re2.h>

#include <array>
#include <atomic>
#include <utility>

#include <glog/logging.h>
#include <cerrno>

#include "protocol/base/base64.h"
#include "protocol/base/big_endian.h"
#include "protocol/base/crc32c.h"
#include "protocol/base/shared_bytes.h"
#include "server/remote/aws/xml_texts.h"

namespace gneiss::server::remote {
namespace {

constexpr std::uint64_t kListPageBytesMax = 4 << 20;
constexpr std::size_t kListedKeysMax = 2'000'000;
constexpr std::size_t kListPagesMax = 10'000;

enum class Checksum : std::uint8_t { kUnknown, kMd5, kCrc32c };

std::string Crc32cHeader(std::uint32_t crc) {
  std::string bytes(sizeof crc, '\0');
  StoreBigEndian(bytes.data(), crc);
  return "x-amz-checksum-crc32c: " + Base64(bytes);
}

// Reads the body once, for its length and its checksum.
Result<S3Client::Request> PutRequest(std::string target, const engine::ObjectStore::Body& body,
                                     Checksum checksum = Checksum::kMd5) {
  S3Client::Request request{.method = "PUT", .target = std::move(target), .body = body};
  const std::unique_ptr<EVP_MD_CTX, void (*)(EVP_MD_CTX*)> md5(EVP_MD_CTX_new(), EVP_MD_CTX_free);
  if (md5 == nullptr || EVP_DigestInit(md5.get(), EVP_md5()) != 1)
    return Fail(Errc::kStorage, "OpenSSL does not offer MD5, which uploads need");
  std::uint32_t crc = 0;
  for (const auto next = body();;) {
    GNEISS_ASSIGN_OR_RETURN(const std::string_view piece, next());
    if (piece.empty()) break;
    if (checksum == Checksum::kCrc32c) {
      crc = Crc32c(AsBytes(piece), crc);
    } else {
      EVP_DigestUpdate(md5.get(), piece.data(), piece.size());
    }
    request.body_bytes += piece.size();
  }
  std::array<unsigned char, 16> digest{};
  EVP_DigestFinal(md5.get(), digest.data(), nullptr);
  request.headers = {checksum == Checksum::kCrc32c
                         ? Crc32cHeader(crc)
                         : "Content-MD5: " + Base64(AsText(std::as_bytes(std::span(digest))))};
  return request;
}

// Only the code is taken from an error: the rest may repeat the request's credentials.
std::string S3ErrorCode(const S3Client::Response& response) {
  static const RE2 kWord("[A-Za-z0-9.]{1,64}");
  if (response.body.size() > kListPageBytesMax) return {};
  const std::vector<std::string> codes = ReadXmlTexts(response.body)["Code"];
  return codes.size() == 1 && RE2::FullMatch(codes[0], kWord) ? codes[0] : std::string();
}

const char* AdviceFor(const std::string& code, long status, bool is_put) {
  if (code == "NoSuchBucket") return "create the bucket, or correct gneiss.remote.url";
  if (code == "InvalidAccessKeyId") return "check gneiss.remote.s3.access.key.id";
  if (code == "SignatureDoesNotMatch") return "check gneiss.remote.s3.secret.access.key";
  if (code == "ExpiredToken") return "renew AWS_SESSION_TOKEN, or set gneiss.remote.s3.credentials";
  if (code == "RequestTimeTooSkewed") return "set this machine's clock";
  if (code == "AuthorizationHeaderMalformed" || status == 301)
    return "check gneiss.remote.s3.region";
  if (code == "InvalidObjectState")
    return "the object is archived: restore it, and remove that lifecycle transition";
  if (code.starts_with("KMS"))
    return "check gneiss.remote.s3.sse.kms.key.id and the permissions on that key";
  if (code == "SlowDown") return "the server is overloaded";
  if (status == 403 && is_put)
    return "allow s3:PutObject, and set gneiss.remote.s3.sse if a policy demands encryption";
  if (status == 403) return "allow s3:GetObject, s3:PutObject, s3:DeleteObject and s3:ListBucket";
  return "check gneiss.remote.s3.endpoint and the server";
}

class S3Store final : public engine::ObjectStore {
 public:
  explicit S3Store(std::unique_ptr<S3Client> client) : client_(std::move(client)) {}

  Result<Object> Get(const std::string& key, std::optional<Range> range) override {
    S3Client::Request request{.target = TargetOf(key), .response_bytes_max = kGetBytesMax};
    if (range) {
      request.response_bytes_max = std::min(range->bytes, kGetBytesMax);
      request.headers = {"Range: bytes=" + std::to_string(range->at) + "-" +
                         std::to_string(range->at + range->bytes - 1)};
    }
    GNEISS_ASSIGN_OR_RETURN(auto response, Expect(range ? 206 : 200, request));
    if (range && response.body.size() < range->bytes)
      return Fail(Errc::kCorrupt, Describe(request) + ": the object is truncated");
    if (range ? response.body.size() != range->bytes : response.etag.empty())
      return Invalid(request, range ? "has another length" : "has no ETag");
    return Object{std::move(response.body), std::move(response.etag)};
  }

  Status Put(const std::string& key, const Body& body) override {
    if (checksum_ == Checksum::kUnknown) GNEISS_RETURN_IF_ERROR(ProbeChecksum());
    GNEISS_ASSIGN_OR_RETURN(const auto request, PutRequest(TargetOf(key), body, checksum_));
    GNEISS_RETURN_IF_ERROR(Upload(request));
    return {};
  }

  Result<std::string> PutIf(const std::string& key, std::string_view bytes,
                            const std::string& etag) override {
    GNEISS_ASSIGN_OR_RETURN(auto request, PutRequest(TargetOf(key), engine::BodyOf(bytes)));
    std::string bare = etag;
    std::erase(bare, '"');
    const std::string sent = wants_bare_etags_ ? bare : etag;
    request.headers.push_back(etag.empty() ? "If-None-Match: *" : "If-Match: " + sent);
    Result<std::string> written = Upload(request);
    if (written || written.error().code != Errc::kAlreadyExists || sent == bare) return written;
    // Ceph is reported to match only an ETag without quotes. Another server might ignore that form,
    // so it is sent only after the right ETag was refused.
    if (const auto stored = Get(key, std::nullopt); !stored || stored->etag != etag) return written;
    request.headers.back() = "If-Match: " + bare;
    written = Upload(request);
    if (written) wants_bare_etags_ = true;
    return written;
  }

  Status Delete(const std::string& key) override {
    const auto response = Expect(204, {.method = "DELETE", .target = TargetOf(key)});
    if (response || response.error().code == Errc::kNotFound) return {};
    return std::unexpected(response.error());
  }

  // Callers delete what is listed, so a key that we could not have written is left out.
  Result<std::vector<std::string>> List(const std::string& prefix) override {
    static const RE2 kOwnName(R"((\w[\w.-]{0,99}/)?\w[\w.-]{0,99})");
    const std::string full = client_->options().prefix + prefix;
    const std::string query = "list-type=2&prefix=" + S3Client::Escape(full);
    S3Client::Request request{.target = "/?" + query, .response_bytes_max = kListPageBytesMax};
    std::vector<std::string> keys;
    for (std::size_t pages = 0; pages < kListPagesMax && keys.size() < kListedKeysMax; ++pages) {
      GNEISS_ASSIGN_OR_RETURN(const auto response, Expect(200, request));
      XmlTexts page = ReadXmlTexts(response.body);
      for (const std::string& key : page["Key"]) {
        if (key.starts_with(full) && RE2::FullMatch(key.substr(full.size()), kOwnName))
          keys.push_back(prefix + key.substr(full.size()));
      }
      if (page["IsTruncated"] == std::vector<std::string>{"false"}) return keys;
      const std::vector<std::string>& tokens = page["NextContinuationToken"];
      if (tokens.size() != 1 || tokens[0].empty()) return Invalid(request, "is not a listing");
      request.target = "/?continuation-token=" + S3Client::Escape(tokens[0]) + "&" + query;
    }
    return Invalid(request, "has too many keys");
  }

  void Interrupt() override { client_->Interrupt(); }

 private:
  std::string TargetOf(const std::string& key) const {
    return "/" + client_->options().prefix + key;
  }
  std::string Describe(const S3Client::Request& request) const {
    return std::string(request.method) + " " + client_->options().bucket_url +
           request.target.substr(0, request.target.find('?'));
  }
  std::unexpected<Error> Invalid(const S3Client::Request& request, const char* what) const {
    return Fail(Errc::kStorage, "the response to " + Describe(request) + " " + what);
  }

  // A 404 without NoSuchKey may be of a missing bucket or of any web server.
  Result<S3Client::Response> Expect(long status, const S3Client::Request& request) {
    GNEISS_ASSIGN_OR_RETURN(auto response, client_->Send(request));
    if (response.status == status) return response;
    const std::string code = S3ErrorCode(response);
    const std::string what =
        Describe(request) + ": " + std::to_string(response.status) + " " + code;
    if (response.status == 404 && code == "NoSuchKey") return Fail(Errc::kNotFound, what);
    if (response.status == 412) return Fail(Errc::kAlreadyExists, what);
    if (response.status == 416) return Fail(Errc::kCorrupt, what);
    return Fail(Errc::kStorage,
                what + ": " + AdviceFor(code, response.status, request.body != nullptr),
                response.is_transient() && response.status != 501 ? EAGAIN : 0);
  }

  S3Client::Request Encrypted(S3Client::Request request) const {
    std::ranges::copy(client_->options().put_headers, std::back_inserter(request.headers));
    return request;
  }

  // Returns the ETag. S3 may report an error after it has sent the status 200.
  Result<std::string> Upload(const S3Client::Request& request) {
    GNEISS_ASSIGN_OR_RETURN(const auto response, Expect(200, Encrypted(request)));
    if (response.body.contains("<Error"))
      return Fail(Errc::kStorage, Describe(request) + ": 200 " + S3ErrorCode(response), EAGAIN);
    if (response.etag.empty()) return Invalid(request, "has no ETag");
    return response.etag;
  }

  // MD5 is over half of an upload's CPU time, but some servers ignore or refuse CRC32C. It is used
  // only with a server that was seen to refuse a wrong one.
  Status ProbeChecksum() {
    const std::string key = "checksum-probe";
    GNEISS_ASSIGN_OR_RETURN(auto request, PutRequest(TargetOf(key), engine::BodyOf(key)));
    request.headers = {Crc32cHeader(~Crc32c(AsBytes(key)))};
    GNEISS_ASSIGN_OR_RETURN(const auto response, client_->Send(Encrypted(request)));
    if (response.status == 200) GNEISS_RETURN_IF_ERROR(Delete(key));
    if (response.status >= 500 && response.status != 501) return {};  // the next upload asks again
    const std::string code = S3ErrorCode(response);
    const bool verifies = code == "BadDigest" || code == "XAmzContentChecksumMismatch";
    const Checksum chosen = verifies ? Checksum::kCrc32c : Checksum::kMd5;
    if (checksum_.exchange(chosen) != chosen)
      LOG(INFO) << "tiered storage: the store verifies uploads by "
                << (verifies ? "CRC32C" : "MD5");
    return {};
  }

  const std::unique_ptr<S3Client> client_;
  std::atomic<bool> wants_bare_etags_ = false;
  std::atomic<Checksum> checksum_ = Checksum::kUnknown;
};

}  // namespace

Result<std::shared_ptr<engine::ObjectStore>> MakeS3Store(std::unique_ptr<S3Client> client) {
  GNEISS_RETURN_IF_ERROR(S3Client::Load());
  GNEISS_RETURN_IF_ERROR(LoadXmlParser());
  return std::make_shared<S3Store>(std::move(client));
}

}  // namespace gneiss::server::remote
