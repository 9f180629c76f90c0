// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <chrono>
#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "protocol/base/clock.h"
#include "protocol/base/mutex.h"
#include "protocol/base/result.h"

namespace gneiss::server::remote {

struct S3Keys {
  std::string access_key_id{};
  std::string secret_access_key{};
  std::string session_token{};
  std::optional<TimestampMs> expires_at{};

  bool IsValid() const;  // all that is needed, and fit for a header
};

struct CredentialsRequest {
  const char* method = "GET";
  std::string url;
  std::vector<std::string> headers{};
  std::string body{};
  bool may_use_proxy = false;
};
// Returns the body of a 200 response.
using CredentialsCall = std::function<Result<std::string>(const CredentialsRequest&)>;
// Errors never repeat a response.
using CredentialsSource = std::function<Result<S3Keys>(const CredentialsCall&)>;

inline constexpr char kS3CredentialsKey[] = "gneiss.remote.s3.credentials";

std::string AwsVariable(const char* name);  // of the environment; empty if it is not set
S3Keys KeysOfEnvironment();

// `kind` is web-identity, container or instance. `variable` returns one of AWS's environment
// variables, or an empty text. Errors are sentences that name `setting`.
Result<CredentialsSource> MakeCredentialsSource(
    const std::string& kind, const std::string& region,
    const std::function<std::string(const char*)>& variable,
    const std::string& setting = kS3CredentialsKey);

// S3Credentials renews keys at half of their lifetime. While that fails or is under way, callers
// get the old ones until those expire. Threads: any.
class S3Credentials {
 public:
  S3Credentials(CredentialsSource source, const Clock& clock,
                const char* setting = kS3CredentialsKey)
      : source_(std::move(source)), clock_(clock), setting_(setting) {}

  Result<S3Keys> Get(const CredentialsCall& call) EXCLUDES(mutex_);
  // The server does not accept them. Returns whether the next Get may give others.
  bool NoteRefused(const S3Keys& keys) EXCLUDES(mutex_);

 private:
  const CredentialsSource source_;
  const Clock& clock_;
  const char* const setting_;
  Mutex mutex_;
  CondVar renewed_;
  Result<S3Keys> keys_ GUARDED_BY(mutex_) = Fail(Errc::kStorage, "no credentials yet");
  TimestampMs renew_at_ GUARDED_BY(mutex_) = 0;
  TimestampMs earliest_renewal_ GUARDED_BY(mutex_) = 0;
  bool is_renewing_ GUARDED_BY(mutex_) = false;
};

}  // namespace gneiss::server::remote
