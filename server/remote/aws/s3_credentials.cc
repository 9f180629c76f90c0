// SPDX-License-Identifier: Apache-2.0
#include "server/remote/aws/s3_credentials.h"

#include <cstdlib>
#include <ctime>

#include <glog/logging.h>
#include <re2/re2.h>
#include <boost/json/parse.hpp>
#include <boost/json/value.hpp>

#include "protocol/base/utc_text.h"
#include "server/base/read_file.h"
#include "server/base/text.h"
#include "server/remote/aws/s3_client.h"
#include "server/remote/aws/xml_texts.h"

namespace gneiss::server::remote {
namespace {

using TextByName = std::function<std::string(const char*)>;

constexpr TimestampMs kRenewalRetryMs = 1000;

bool FitsHeader(const std::string& text) { return RE2::FullMatch(text, "[ -~]*"); }

Result<S3Keys> KeysOf(const TextByName& field, const char* token_name) {
  S3Keys keys{field("AccessKeyId"), field("SecretAccessKey"), field(token_name)};
  const std::optional<std::int64_t> expires_at = ParseUtcDateTime(field("Expiration"));
  if (!keys.IsValid() || !expires_at)
    return Fail(Errc::kStorage, "the response has no valid credentials");
  keys.expires_at = *expires_at * 1000;
  return keys;
}

Result<S3Keys> KeysOfJson(const Result<std::string>& body) {
  GNEISS_RETURN_IF_ERROR(body);
  boost::system::error_code ignored;
  const boost::json::value json = boost::json::parse(*body, ignored);
  const auto field = [&json](const char* name) {
    const auto* const value = json.is_object() ? json.get_object().if_contains(name) : nullptr;
    return value != nullptr && value->is_string() ? std::string(value->get_string()) : "";
  };
  return KeysOf(field, "Token");
}

// Such files are rotated, so each renewal reads them again.
Result<std::string> TokenInFile(const std::string& path) {
  GNEISS_ASSIGN_OR_RETURN(const std::string text, ReadFileBytes(path));
  return std::string(Trim(text));
}

std::string ValueOr(const std::string& value, const std::string& otherwise) {
  return value.empty() ? otherwise : value;
}

Result<CredentialsSource> WebIdentitySource(const std::string& region, const TextByName& variable) {
  const std::string file = variable("AWS_WEB_IDENTITY_TOKEN_FILE"), role = variable("AWS_ROLE_ARN");
  if (file.empty() || role.empty())
    return Fail(Errc::kInvalidArgument, "set AWS_WEB_IDENTITY_TOKEN_FILE and AWS_ROLE_ARN");
  const std::string session = ValueOr(variable("AWS_ROLE_SESSION_NAME"), "gneiss");
  const std::string url =
      ValueOr(variable("AWS_ENDPOINT_URL_STS"), "https://sts." + region + ".amazonaws.com/");
  return [=](const CredentialsCall& call) -> Result<S3Keys> {
    GNEISS_ASSIGN_OR_RETURN(const std::string token, TokenInFile(file));
    const CredentialsRequest request{
        .method = "POST",
        .url = url,
        .headers = {"Content-Type: application/x-www-form-urlencoded"},
        .body = "Action=AssumeRoleWithWebIdentity&Version=2011-06-15&RoleArn=" +
                S3Client::Escape(role) + "&RoleSessionName=" + S3Client::Escape(session) +
                "&WebIdentityToken=" + S3Client::Escape(token),
        .may_use_proxy = true};
    GNEISS_ASSIGN_OR_RETURN(const std::string body, call(request));
    XmlTexts texts = ReadXmlTexts(body);
    const auto field = [&texts](const char* name) {
      return texts[name].size() == 1 ? std::string(Trim(texts[name][0])) : "";
    };
    return KeysOf(field, "SessionToken");
  };
}

// As in AWS's SDKs, plain HTTP is only for this machine and the agents of ECS and EKS.
Result<CredentialsSource> ContainerSource(const TextByName& variable) {
  const std::string relative = variable("AWS_CONTAINER_CREDENTIALS_RELATIVE_URI");
  const std::string url = relative.empty() ? variable("AWS_CONTAINER_CREDENTIALS_FULL_URI")
                                           : "http://169.254.170.2" + relative;
  if (!RE2::FullMatch(url, R"((https://[^/@]+|http://(localhost|127(\.\d+){3}|169\.254\.170\.23?|)"
                           R"(\[::1\]|\[fd00:ec2::23\])(:\d+)?)(/\S*)?)")) {
    return Fail(Errc::kInvalidArgument,
                "set AWS_CONTAINER_CREDENTIALS_RELATIVE_URI, or AWS_CONTAINER_CREDENTIALS_FULL_URI "
                "with https, a loopback address or that of the container agent");
  }
  const std::string file = variable("AWS_CONTAINER_AUTHORIZATION_TOKEN_FILE");
  const std::string fixed = variable("AWS_CONTAINER_AUTHORIZATION_TOKEN");
  return [=](const CredentialsCall& call) -> Result<S3Keys> {
    GNEISS_ASSIGN_OR_RETURN(const std::string token, file.empty() ? fixed : TokenInFile(file));
    if (!FitsHeader(token)) return Fail(Errc::kStorage, "the authorization token is not one line");
    CredentialsRequest request{.url = url};
    if (!token.empty()) request.headers = {"Authorization: " + token};
    return KeysOfJson(call(request));
  };
}

// IMDSv2.
Result<CredentialsSource> InstanceSource(const TextByName& variable) {
  if (EqualsIgnoringCase(variable("AWS_EC2_METADATA_DISABLED"), "true"))
    return Fail(Errc::kInvalidArgument, "AWS_EC2_METADATA_DISABLED is set");
  std::string root =
      ValueOr(variable("AWS_EC2_METADATA_SERVICE_ENDPOINT"), "http://169.254.169.254");
  if (root.ends_with('/')) root.pop_back();
  return [root](const CredentialsCall& call) -> Result<S3Keys> {
    CredentialsRequest request{
        "PUT", root + "/latest/api/token", {"X-aws-ec2-metadata-token-ttl-seconds: 60"}};
    GNEISS_ASSIGN_OR_RETURN(const std::string token, call(request));
    if (!FitsHeader(token)) return Fail(Errc::kStorage, "the response is no session token");
    request = {"GET",
               root + "/latest/meta-data/iam/security-credentials/",
               {"X-aws-ec2-metadata-token: " + token}};
    GNEISS_ASSIGN_OR_RETURN(const std::string roles, call(request));
    std::string role;
    if (!RE2::FullMatch(roles, R"(([\w+=,.@-]+)\s*)", &role))
      return Fail(Errc::kStorage, "the instance has no role");
    request.url += role;
    return KeysOfJson(call(request));
  };
}

}  // namespace

std::string AwsVariable(const char* name) {
  const char* const value = std::getenv(name);
  return value != nullptr ? std::string(Trim(value)) : std::string();
}

S3Keys KeysOfEnvironment() {
  return {AwsVariable("AWS_ACCESS_KEY_ID"), AwsVariable("AWS_SECRET_ACCESS_KEY"),
          AwsVariable("AWS_SESSION_TOKEN")};
}

bool S3Keys::IsValid() const {
  return !secret_access_key.empty() && RE2::FullMatch(access_key_id, "[!-~]+") &&
         FitsHeader(session_token);
}

Result<CredentialsSource> MakeCredentialsSource(const std::string& kind, const std::string& region,
                                                const TextByName& variable,
                                                const std::string& setting) {
  Result<CredentialsSource> source = kind == "web-identity" ? WebIdentitySource(region, variable)
                                     : kind == "container"  ? ContainerSource(variable)
                                     : kind == "instance" ? InstanceSource(variable)
                                                          : Fail(Errc::kInvalidArgument, "unknown");
  if (!source) source.error().detail.insert(0, setting + "=" + kind + ": ");
  return source;
}

bool S3Credentials::NoteRefused(const S3Keys& keys) {
  const MutexLock lock(mutex_);
  if (!keys_ || keys_->session_token != keys.session_token) return true;
  renew_at_ = earliest_renewal_;
  return clock_.WallMs() >= renew_at_;
}

Result<S3Keys> S3Credentials::Get(const CredentialsCall& call) {
  const auto is_usable = [this](const Result<S3Keys>& keys) {
    return keys && clock_.WallMs() < keys->expires_at.value_or(INT64_MAX);
  };
  {
    const MutexLock lock(mutex_);
    while (is_renewing_ && !is_usable(keys_)) renewed_.Wait(mutex_);
    if (is_renewing_ || clock_.WallMs() < renew_at_) return keys_;
    is_renewing_ = true;
  }
  Result<S3Keys> fresh = Fail(Errc::kStorage, "out of memory");
  try {
    fresh = source_(call);
  } catch (const std::bad_alloc&) {  // others wait for this renewal
  }
  const MutexLock lock(mutex_);
  is_renewing_ = false;
  renewed_.NotifyAll();
  const TimestampMs now = clock_.WallMs();
  const TimestampMs half = fresh ? (fresh->expires_at.value_or(INT64_MAX) - now) / 2 : 0;
  earliest_renewal_ = now + kRenewalRetryMs;
  renew_at_ = now + std::max(half, kRenewalRetryMs);
  if (!fresh) fresh = Fail(Errc::kStorage, fresh.error().detail + ": check " + setting_);
  if (fresh || !is_usable(keys_)) return keys_ = std::move(fresh);
  LOG_EVERY_T(WARNING, 60) << "AWS: cannot renew credentials: " << fresh.error().detail;
  return keys_;
}

}  // namespace gneiss::server::remote
