// SPDX-License-Identifier: Apache-2.0
#include "server/remote/aws/s3_client.h"

#include <algorithm>
#include <cerrno>
#include <chrono>
#include <new>

#include "protocol/base/backoff.h"
#include "server/base/curl_library.h"
#include "server/base/system_cas.h"
#include "server/remote/aws/s3_signature.h"

namespace gneiss::server::remote {
namespace {

constexpr int kS3Attempts = 3;
constexpr long kS3ConnectSeconds = 5, kS3StallSeconds = 20, kS3RequestSeconds = 900;
constexpr long kS3StallBytesPerSecond = 1000;
constexpr long kS3BufferBytes = 256 << 10;
constexpr std::uint64_t kS3ErrorBytesMax = 64 << 10;

// The callbacks of one attempt. No exception may pass through libcurl.
struct S3Transfer {
  const S3Client::Request& request;
  const std::atomic<bool>& is_interrupted;
  S3Client::Response response{};
  engine::ObjectStore::Pieces next = nullptr;
  std::string_view piece{};
  Status body_status{};
  std::uint64_t sent = 0;

  static std::size_t Receive(char* from, std::size_t, std::size_t size, void* data) try {
    auto& self = *static_cast<S3Transfer*>(data);
    const std::uint64_t most = std::max(self.request.response_bytes_max, kS3ErrorBytesMax);
    if (self.response.body.size() + size > most) return 0;
    self.response.body.append(from, size);
    return size;
  } catch (const std::bad_alloc&) {
    return 0;
  }

  static std::size_t Upload(char* to, std::size_t, std::size_t size, void* data) try {
    auto& self = *static_cast<S3Transfer*>(data);
    if (self.next == nullptr) self.next = self.request.body();
    if (self.piece.empty()) {
      const Result<std::string_view> piece = self.next();
      if (!piece) {
        self.body_status = std::unexpected(piece.error());
        return CURL_READFUNC_ABORT;
      }
      self.piece = *piece;
    }
    size = self.piece.copy(to, size);
    self.piece.remove_prefix(size);
    self.sent += size;
    return size;
  } catch (const std::bad_alloc&) {
    return CURL_READFUNC_ABORT;
  }

  // libcurl sends again when the server has closed a kept connection.
  static int Rewind(void* data, curl_off_t at, int) {
    auto& self = *static_cast<S3Transfer*>(data);
    self.next = nullptr;
    self.piece = {};
    self.sent = 0;
    return at == 0 ? CURL_SEEKFUNC_OK : CURL_SEEKFUNC_FAIL;
  }

  static int Progress(void* data, curl_off_t, curl_off_t, curl_off_t, curl_off_t) {
    return static_cast<S3Transfer*>(data)->is_interrupted ? 1 : 0;
  }

  void Register(void* handle) {
    const auto set = Curl().set;
    for (const auto option :
         {CURLOPT_WRITEDATA, CURLOPT_READDATA, CURLOPT_SEEKDATA, CURLOPT_XFERINFODATA}) {
      set(handle, option, this);
    }
    set(handle, CURLOPT_WRITEFUNCTION, &Receive);
    set(handle, CURLOPT_READFUNCTION, &Upload);
    set(handle, CURLOPT_SEEKFUNCTION, &Rewind);
    set(handle, CURLOPT_XFERINFOFUNCTION, &Progress);
    set(handle, CURLOPT_NOPROGRESS, 0L);
  }
};

// Borrows `lines`.
std::vector<curl_slist> HeaderList(std::vector<std::string>& lines) {
  std::vector<curl_slist> list(lines.size());
  for (std::size_t i = 0; i < lines.size(); ++i)
    list[i] = {lines[i].data(), i + 1 < lines.size() ? &list[i + 1] : nullptr};
  return list;
}

bool RefusesToken(std::string_view error) {
  constexpr std::string_view kCodes[] = {"<Code>ExpiredToken", "<Code>InvalidToken",
                                         "<Code>TokenRefreshRequired", "<Code>InvalidAccessKeyId"};
  return std::ranges::any_of(kCodes,
                             [error](std::string_view code) { return error.contains(code); });
}

std::string CurlFailure(CURLcode code) {
  if (code == CURLE_WRITE_ERROR) return "the response is too large";
  const bool is_trust = code == CURLE_PEER_FAILED_VERIFICATION || code == CURLE_SSL_CACERT_BADFILE;
  return std::string(Curl().describe(code)) + ": check " +
         (is_trust ? "gneiss.remote.s3.ca.location" : "gneiss.remote.s3.endpoint and the server");
}

}  // namespace

Status S3Client::Load() { return Curl().Check(); }

std::string S3Client::Escape(std::string_view text) {
  const Handle escaped(Curl().escape(nullptr, text.data(), static_cast<int>(text.size())),
                       Curl().release);
  if (escaped == nullptr) throw std::bad_alloc();
  return static_cast<const char*>(escaped.get());
}

Result<S3Client::Response> S3Client::Send(const Request& request) {
  Backoff backoff(std::chrono::milliseconds(100), std::chrono::seconds(1), 0.5);
  for (int attempt = 1;; ++attempt) {
    bool may_retry = false;
    Result<Response> response = SendOnce(request, may_retry);
    if (!may_retry || attempt == kS3Attempts || is_interrupted_) return response;
    backoff.Sleep();
  }
}

// An error does not name the URL, whose path may be a secret.
Result<std::string> S3Client::CallEndpoint(const std::string& ca_file,
                                           const std::atomic<bool>& is_interrupted,
                                           const CredentialsRequest& call) {
  const CurlLibrary& curl = Curl();
  std::vector<std::string> lines = call.headers;
  std::vector<curl_slist> headers = HeaderList(lines);
  const Request limits{.target = {}};
  S3Transfer transfer{limits, is_interrupted};
  const Handle owned(curl.create(), curl.destroy);
  void* const handle = owned.get();
  if (handle == nullptr) throw std::bad_alloc();
  transfer.Register(handle);
  curl.set(handle, CURLOPT_URL, call.url.c_str());
  curl.set(handle, CURLOPT_PROTOCOLS_STR, "http,https");
  curl.set(handle, CURLOPT_CUSTOMREQUEST, call.method);
  curl.set(handle, CURLOPT_NOSIGNAL, 1L);
  curl.set(handle, CURLOPT_TIMEOUT, 2 * kS3ConnectSeconds);
  if (!headers.empty()) curl.set(handle, CURLOPT_HTTPHEADER, headers.data());
  if (!call.may_use_proxy) curl.set(handle, CURLOPT_PROXY, "");
  const std::string trusted = ca_file.empty() ? SystemCaFile() : ca_file;
  if (!trusted.empty()) curl.set(handle, CURLOPT_CAINFO, trusted.c_str());
  if (std::string_view(call.method) != "GET")
    curl.set(handle, CURLOPT_POSTFIELDS, call.body.c_str());
  const CURLcode code = curl.perform(handle);
  long status = 0;
  curl.get(handle, CURLINFO_RESPONSE_CODE, &status);
  if (code == CURLE_OK && status == 200) return std::move(transfer.response.body);
  return Fail(Errc::kStorage,
              "the credentials endpoint: " +
                  (code == CURLE_OK ? "status " + std::to_string(status) : curl.describe(code)));
}

S3Client::Handle S3Client::TakeHandle() {
  const MutexLock lock(mutex_);
  if (idle_.empty()) return {Curl().create(), Curl().destroy};
  Handle handle = std::move(idle_.back());
  idle_.pop_back();
  return handle;
}

void S3Client::Configure(void* handle, const std::string& url, const Request& request) const {
  const auto set = Curl().set;
  set(handle, CURLOPT_URL, url.c_str());
  set(handle, CURLOPT_CUSTOMREQUEST, request.method);
  set(handle, CURLOPT_HTTP_VERSION, long{CURL_HTTP_VERSION_1_1});
  set(handle, CURLOPT_NOSIGNAL, 1L);
  set(handle, CURLOPT_CONNECTTIMEOUT, kS3ConnectSeconds);
  set(handle, CURLOPT_LOW_SPEED_TIME, kS3StallSeconds);
  set(handle, CURLOPT_LOW_SPEED_LIMIT, kS3StallBytesPerSecond);
  set(handle, CURLOPT_TIMEOUT, kS3RequestSeconds);
  set(handle, CURLOPT_BUFFERSIZE, kS3BufferBytes);
  set(handle, CURLOPT_UPLOAD_BUFFERSIZE, kS3BufferBytes);
  if (!options_.ca_file.empty()) {
    set(handle, CURLOPT_CAINFO, options_.ca_file.c_str());
    set(handle, CURLOPT_CAPATH, nullptr);
  } else if (const std::string trusted = SystemCaFile(); !trusted.empty()) {
    set(handle, CURLOPT_CAINFO, trusted.c_str());
  }
  if (request.body == nullptr) return;
  set(handle, CURLOPT_UPLOAD, 1L);
  set(handle, CURLOPT_INFILESIZE_LARGE, static_cast<curl_off_t>(request.body_bytes));
}

Result<S3Client::Response> S3Client::SendOnce(const Request& request, bool& may_retry) {
  const CurlLibrary& curl = Curl();
  GNEISS_ASSIGN_OR_RETURN(const S3Keys keys,
                          credentials_.Get(std::bind_front(&CallEndpoint, options_.ca_file,
                                                           std::cref(is_interrupted_))));
  std::vector<std::string> lines = request.headers;
  const std::string url = options_.bucket_url + request.target;
  SignS3Request(request.method, url, options_.region, keys, Clock::System().WallMs(), lines);
  std::vector<curl_slist> headers = HeaderList(lines);
  S3Transfer transfer{request, is_interrupted_};
  Handle handle = TakeHandle();
  if (handle == nullptr) throw std::bad_alloc();
  Configure(handle.get(), url, request);
  transfer.Register(handle.get());
  curl.set(handle.get(), CURLOPT_HTTPHEADER, headers.data());
  const CURLcode code = curl.perform(handle.get());
  GNEISS_RETURN_IF_ERROR(transfer.body_status);
  if (code != CURLE_OK) {
    may_retry = code != CURLE_OPERATION_TIMEDOUT && code != CURLE_WRITE_ERROR;
    return Fail(Errc::kStorage, options_.bucket_url + ": " + CurlFailure(code), ENOTCONN);
  }
  Response& response = transfer.response;
  curl.get(handle.get(), CURLINFO_RESPONSE_CODE, &response.status);
  if (response.status == 200 && transfer.sent != request.body_bytes)
    return Fail(Errc::kStorage, options_.bucket_url + " has confirmed an incomplete upload");
  curl_header* etag = nullptr;
  if (curl.header(handle.get(), "ETag", 0, CURLH_HEADER, -1, &etag) == CURLHE_OK)
    response.etag = etag->value;
  may_retry = response.is_transient();
  if (!keys.session_token.empty() && (response.status == 400 || response.status == 403) &&
      RefusesToken(response.body))
    may_retry = credentials_.NoteRefused(keys);
  curl.reset(handle.get());
  const MutexLock lock(mutex_);
  idle_.push_back(std::move(handle));
  return std::move(response);
}

}  // namespace gneiss::server::remote
