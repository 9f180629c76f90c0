// SPDX-License-Identifier: Apache-2.0
#include "server/remote/store_settings.h"

#include <re2/re2.h>

#include <cstdlib>
#include <utility>

#include "protocol/base/text.h"
#include "server/config/config_schema.h"
#include "server/remote/s3_store.h"

namespace gneiss::server::remote {
namespace {

std::string Variable(const char* name) {
  const char* const value = std::getenv(name);
  return value != nullptr ? std::string(Trim(value)) : std::string();
}

Status ReadS3Keys(const ConfigMap& settings, S3Options& options) {
  options.access_key_id = StaticSetting(settings, "gneiss.remote.s3.access.key.id");
  options.secret_access_key = StaticSetting(settings, "gneiss.remote.s3.secret.access.key");
  if (options.access_key_id.empty() && options.secret_access_key.empty()) {
    options.access_key_id = Variable("AWS_ACCESS_KEY_ID");
    options.secret_access_key = Variable("AWS_SECRET_ACCESS_KEY");
    options.session_token = Variable("AWS_SESSION_TOKEN");
  }
  if (!options.secret_access_key.empty() && RE2::FullMatch(options.access_key_id, "[!-~]+") &&
      RE2::FullMatch(options.session_token, "[!-~]*")) {
    return {};
  }
  return Fail(Errc::kInvalidArgument,
              "S3 needs gneiss.remote.s3.access.key.id and gneiss.remote.s3.secret.access.key, or "
              "AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY");
}

}  // namespace

std::string StaticSetting(const ConfigMap& settings, const char* name) {
  const auto found = settings.find(name);
  return std::string(found != settings.end() ? Trim(found->second)
                                             : BrokerKeyOf(name).default_value.value_or(""));
}

Result<S3Options> ReadS3Options(const std::string& url, const ConfigMap& settings) {
  S3Options options;
  std::string bucket, path;
  if (!RE2::FullMatch(url, R"(s3://(\w[\w.-]*)((?:/\w[\w.-]*)*)/?)", &bucket, &path)) {
    return Fail(Errc::kInvalidArgument,
                "gneiss.remote.url must be file:///DIR or s3://BUCKET/PREFIX, with only letters, "
                "digits and ._-/ in bucket and prefix");
  }
  if (!path.empty()) options.prefix = path.substr(1) + "/";
  options.region = StaticSetting(settings, "gneiss.remote.s3.region");
  if (!RE2::FullMatch(options.region, R"([\w-]{1,63})")) {
    return Fail(Errc::kInvalidArgument, "gneiss.remote.s3.region=" + options.region +
                                            ": only letters, digits, - and _ are allowed");
  }
  const std::string endpoint = StaticSetting(settings, "gneiss.remote.s3.endpoint");
  const std::string aws = "s3." + options.region + ".amazonaws.com";
  if (endpoint.empty()) {
    // AWS's certificates do not cover a bucket with a dot as a part of the host.
    options.bucket_url =
        "https://" + (bucket.contains('.') ? aws + "/" + bucket : bucket + "." + aws);
  } else if (RE2::FullMatch(endpoint, R"((https?://[\w.:\[\]-]+)/?)", &options.bucket_url)) {
    options.bucket_url += "/" + bucket;
  } else {
    return Fail(Errc::kInvalidArgument,
                "gneiss.remote.s3.endpoint must be http://HOST[:PORT] or https://HOST[:PORT]");
  }
  options.ca_file = StaticSetting(settings, "gneiss.remote.s3.ca.location");
  GNEISS_RETURN_IF_ERROR(ReadS3Keys(settings, options));
  return options;
}

Result<std::shared_ptr<engine::ObjectStore>> MakeStore(const std::string& url,
                                                       const ConfigMap& settings) {
  constexpr std::string_view kRoot = "file:///";
  if (url.starts_with(kRoot)) return engine::MakeDirectoryStore(url.substr(kRoot.size() - 1));
  GNEISS_ASSIGN_OR_RETURN(S3Options options, ReadS3Options(url, settings));
  return MakeS3Store(std::move(options));
}

}  // namespace gneiss::server::remote
