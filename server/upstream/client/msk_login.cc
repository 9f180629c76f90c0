// SPDX-License-Identifier: Apache-2.0
#include "server/upstream/client/msk_login.h"

#include <re2/re2.h>
#include <atomic>
#include <functional>
#include <memory>

#include "protocol/base/base64.h"
#include "server/base/version.h"
#include "server/remote/aws/s3_client.h"
#include "server/remote/aws/s3_signature.h"
#include "server/remote/aws/xml_texts.h"
#include "server/security/jaas_config.h"

namespace gneiss::server {
namespace {

constexpr char kMskRegionKey[] = "upstream.sasl.aws.region";
constexpr char kMskCredentialsKey[] = "upstream.sasl.aws.credentials";

// Options such as awsRoleArn choose another identity, so they must not be ignored.
Status CheckIamModule(const std::string& text) {
  if (text.empty()) return {};
  const auto entries = ParseJaasConfig(text);
  if (entries && entries->size() == 1 && entries->front().module.ends_with("IAMLoginModule") &&
      entries->front().options.empty())
    return {};
  return Fail(Errc::kInvalidArgument,
              "upstream.sasl.jaas.config: with AWS_MSK_IAM it must be unset, or IAMLoginModule "
              "without options; see " +
                  std::string(kMskCredentialsKey));
}

Result<std::string> ReadMskRegion(const Properties& properties, const std::string& host) {
  std::string region(properties.Text(kMskRegionKey, ""));
  if (region.empty())
    RE2::PartialMatch(host, R"(\.kafka[\w-]*\.([\w-]+)\.amazonaws\.com)", &region);
  for (const char* const name : {"AWS_REGION", "AWS_DEFAULT_REGION"}) {
    if (region.empty()) region = remote::AwsVariable(name);
  }
  if (RE2::FullMatch(region, "[a-z0-9-]{1,63}")) return region;
  return WrongSetting(kMskRegionKey, region, "it must be the cluster's region, such as eu-west-1");
}

Result<remote::CredentialsSource> ReadMskCredentials(const Properties& properties,
                                                     const std::string& region) {
  const std::string kind = LowerCase(properties.Text(kMskCredentialsKey, "keys"));
  if (kind == "web-identity") GNEISS_RETURN_IF_ERROR(remote::LoadXmlParser());
  if (kind != "keys")
    return remote::MakeCredentialsSource(kind, region, remote::AwsVariable, kMskCredentialsKey);
  const remote::S3Keys keys = remote::KeysOfEnvironment();
  if (!keys.IsValid()) {
    return WrongSetting(kMskCredentialsKey, kind,
                        "set AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY, or choose web-identity, "
                        "container or instance");
  }
  return [keys](const remote::CredentialsCall&) -> Result<remote::S3Keys> { return keys; };
}

}  // namespace

Result<SaslLogin> ReadMskLogin(const Properties& properties, const std::string& bootstrap_host) {
  GNEISS_RETURN_IF_ERROR(
      CheckIamModule(std::string(properties.Text("upstream.sasl.jaas.config", ""))));
  GNEISS_RETURN_IF_ERROR(remote::S3Client::Load());
  GNEISS_ASSIGN_OR_RETURN(const std::string region, ReadMskRegion(properties, bootstrap_host));
  GNEISS_ASSIGN_OR_RETURN(auto source, ReadMskCredentials(properties, region));
  const auto credentials = std::make_shared<remote::S3Credentials>(
      std::move(source), Clock::System(), kMskCredentialsKey);
  const auto message = [credentials, region]() -> Result<std::string> {
    const std::atomic<bool> never = false;  // the connection abandons this call instead
    GNEISS_ASSIGN_OR_RETURN(
        const remote::S3Keys keys,
        credentials->Get(std::bind_front(&remote::S3Client::CallEndpoint, "", std::cref(never))));
    const std::string url = remote::PresignMskConnect(region, keys, Clock::System().WallMs()) +
                            "&User-Agent=gneiss%2F" + std::string(kVersion);
    return "n,,\1auth=Bearer " + Base64Url(url) + "\1\1";
  };
  return SaslLogin{
      .mechanism = "OAUTHBEARER", .user = "", .password = "", .bearer_message = message};
}

}  // namespace gneiss::server
