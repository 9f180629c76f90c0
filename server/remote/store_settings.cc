// SPDX-License-Identifier: Apache-2.0
#include "server/remote/store_settings.h"

#include <re2/re2.h>

#include <utility>

#include "protocol/base/text.h"
#include "server/config/config_schema.h"
#include "server/config/tiering_rules.h"
#include "server/remote/s3_store.h"

namespace gneiss::server::remote {
namespace {

Result<CredentialsSource> ReadCredentials(const ConfigMap& settings, const std::string& region) {
  const std::string kind = LowerCase(StaticSetting(settings, "gneiss.remote.s3.credentials"));
  if (kind != "keys") return MakeCredentialsSource(kind, region, AwsVariable);
  S3Keys keys{StaticSetting(settings, "gneiss.remote.s3.access.key.id"),
              StaticSetting(settings, "gneiss.remote.s3.secret.access.key")};
  if (keys.access_key_id.empty() && keys.secret_access_key.empty()) keys = KeysOfEnvironment();
  if (keys.IsValid()) return [keys](const CredentialsCall&) -> Result<S3Keys> { return keys; };
  return Fail(Errc::kInvalidArgument,
              "S3 needs gneiss.remote.s3.access.key.id and gneiss.remote.s3.secret.access.key, or "
              "AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY, or gneiss.remote.s3.credentials");
}

constexpr char kRegionKey[] = "gneiss.remote.s3.region";

// AWS's certificates do not cover a bucket with a dot as a part of the host.
std::string AwsBucketUrl(const std::string& bucket, const std::string& region) {
  const std::string aws = "s3." + region + ".amazonaws.com";
  return "https://" + (bucket.contains('.') ? aws + "/" + bucket : bucket + "." + aws);
}

std::string RegionOf(const ConfigMap& settings) {
  for (const char* const name : {"AWS_REGION", "AWS_DEFAULT_REGION"}) {
    if (!settings.contains(kRegionKey) && !AwsVariable(name).empty()) return AwsVariable(name);
  }
  return StaticSetting(settings, kRegionKey);
}

Result<std::vector<std::string>> EncryptionHeaders(const ConfigMap& settings) {
  const std::string kind = LowerCase(StaticSetting(settings, "gneiss.remote.s3.sse"));
  const std::string key = StaticSetting(settings, "gneiss.remote.s3.sse.kms.key.id");
  std::vector<std::string> headers;
  if (kind != "none")
    headers.push_back("x-amz-server-side-encryption: " + (kind == "aes256" ? "AES256" : kind));
  if (key.empty()) return headers;
  if (!kind.starts_with("aws:kms") || !RE2::FullMatch(key, R"([\w:/.-]+)")) {
    return Fail(Errc::kInvalidArgument,
                "gneiss.remote.s3.sse.kms.key.id=" + key +
                    ": must be a key's id, alias or ARN, and needs gneiss.remote.s3.sse=aws:kms");
  }
  headers.push_back("x-amz-server-side-encryption-aws-kms-key-id: " + key);
  return headers;
}

}  // namespace

std::string StaticSetting(const ConfigMap& settings, const char* name) {
  const auto found = settings.find(name);
  return std::string(found != settings.end() ? Trim(found->second)
                                             : BrokerKeyOf(name).default_value.value_or(""));
}

Status CheckBucketSettings(const BrokerConfig& config, std::string last_url) {
  const ConfigMap& settings = config.static_values;
  if (!HasTieredStorage(config)) {
    if (!ConfigBoolean(StaticSetting(settings, kRemoteBackupConfig))) return {};
    return Fail(Errc::kInvalidArgument,
                "gneiss.remote.backup=true: nothing is backed up without "
                "remote.log.storage.system.enable=true and gneiss.remote.url");
  }
  if (!StaticSetting(settings, "gneiss.remote.url").empty()) return {};
  std::error_code error;
  const auto own =
      std::filesystem::absolute(config.metadata_dir() / engine::kRemoteDirectory, error);
  if (std::filesystem::is_directory(own, error))
    last_url = "file://" + own.lexically_normal().string();
  if (!last_url.empty()) {
    return Fail(Errc::kInvalidArgument,
                "gneiss.remote.url is missing. A bucket in a data directory is lost with it. To go "
                "on with the bucket of this data, add the line gneiss.remote.url=" +
                    last_url);
  }
  const bool has_plugin = !StaticSetting(settings, "remote.log.storage.manager.class.name").empty();
  return Fail(
      Errc::kInvalidArgument,
      std::string(
          has_plugin
              ? "remote.log.storage.manager.class.name: Java plugins are not loaded"
              : "remote.log.storage.system.enable=true needs a bucket that outlives this disk") +
          "; add the line gneiss.remote.url=file:///DIR or gneiss.remote.url=s3://BUCKET/PREFIX");
}

Result<std::string> RemoteUrlOf(const BrokerConfig& config, engine::MetadataLog& metadata) {
  GNEISS_ASSIGN_OR_RETURN(std::string last, engine::LastRemoteUrl(metadata));
  GNEISS_RETURN_IF_ERROR(CheckBucketSettings(config, std::move(last)));
  return StaticSetting(config.static_values, "gneiss.remote.url");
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
  options.region = RegionOf(settings);
  if (!RE2::FullMatch(options.region, R"([\w-]{1,63})")) {
    return Fail(Errc::kInvalidArgument, "gneiss.remote.s3.region=" + options.region +
                                            ": only letters, digits, - and _ are allowed");
  }
  const std::string endpoint = StaticSetting(settings, "gneiss.remote.s3.endpoint");
  if (endpoint.empty()) {
    options.bucket_url = AwsBucketUrl(bucket, options.region);
  } else if (RE2::FullMatch(endpoint, R"((https?://[\w.:\[\]-]+)/?)", &options.bucket_url)) {
    options.bucket_url += "/" + bucket;
  } else {
    return Fail(Errc::kInvalidArgument,
                "gneiss.remote.s3.endpoint must be http://HOST[:PORT] or https://HOST[:PORT]");
  }
  GNEISS_ASSIGN_OR_RETURN(options.put_headers, EncryptionHeaders(settings));
  options.ca_file = StaticSetting(settings, "gneiss.remote.s3.ca.location");
  GNEISS_ASSIGN_OR_RETURN(options.credentials, ReadCredentials(settings, options.region));
  return options;
}

Result<std::shared_ptr<engine::ObjectStore>> MakeStore(const std::string& url,
                                                       const ConfigMap& settings) {
  constexpr std::string_view kRoot = "file:///";
  if (url.starts_with(kRoot)) return engine::MakeDirectoryStore(url.substr(kRoot.size() - 1));
  GNEISS_ASSIGN_OR_RETURN(S3Options options, ReadS3Options(url, settings));
  return MakeS3Store(std::make_unique<S3Client>(std::move(options)));
}

}  // namespace gneiss::server::remote
