// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <atomic>
#include <cstdint>
#include <memory>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "engine/api/object_store.h"
#include "protocol/base/mutex.h"
#include "server/remote/aws/s3_credentials.h"

namespace gneiss::server::remote {

struct S3Options {
  std::string bucket_url;  // without a slash at its end
  std::string prefix;      // empty, or with one
  std::string region;
  std::string ca_file;
  CredentialsSource credentials;
  std::vector<std::string> put_headers;  // for server-side encryption
};

// S3Client sends signed requests by libcurl, on connections that it keeps. Threads: any.
class S3Client {
 public:
  struct Request {
    const char* method = "GET";
    std::string target;  // after the bucket's URL; a query is sorted and escaped
    std::vector<std::string> headers{};
    engine::ObjectStore::Body body = nullptr;
    std::uint64_t body_bytes = 0;
    std::uint64_t response_bytes_max = 0;  // there is always room for an error
  };
  struct Response {
    long status = 0;
    std::string body{};
    std::string etag{};

    bool is_transient() const { return status >= 500 || status == 409 || status == 429; }
  };

  // Loads libcurl, and has to succeed before any other call. The error is a sentence.
  static Status Load();
  static std::string Escape(std::string_view text);
  static Result<std::string> CallEndpoint(const std::string& ca_file,
                                          const std::atomic<bool>& is_interrupted,
                                          const CredentialsRequest& call);

  explicit S3Client(S3Options options) : options_(std::move(options)) {}
  virtual ~S3Client() = default;
  const S3Options& options() const { return options_; }

  // Tries up to three times. Errors: kStorage if there is no response, and those of the body.
  virtual Result<Response> Send(const Request& request);
  void Interrupt() { is_interrupted_ = true; }

 private:
  using Handle = std::unique_ptr<void, void (*)(void*)>;

  Result<Response> SendOnce(const Request& request, bool& may_retry) EXCLUDES(mutex_);
  Handle TakeHandle() EXCLUDES(mutex_);
  void Configure(void* handle, const std::string& url, const Request& request) const;

  const S3Options options_;
  S3Credentials credentials_{options_.credentials, Clock::System()};
  std::atomic<bool> is_interrupted_ = false;
  Mutex mutex_;
  std::vector<Handle> idle_ GUARDED_BY(mutex_);
};

}  // namespace gneiss::server::remote
