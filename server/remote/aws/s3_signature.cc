// SPDX-License-Identifier: Apache-2.0
#include "server/remote/aws/s3_signature.h"

#include <map>

#include "protocol/base/hex.h"
#include "protocol/base/text.h"
#include "protocol/base/utc_text.h"
#include "server/remote/aws/s3_client.h"
#include "server/security/hashes.h"

namespace gneiss::server::remote {
namespace {

std::string AmzDate(TimestampMs now) {
  std::string time = UtcText(now, TimePrecision::kSeconds);
  std::erase_if(time, [](char c) { return c == '-' || c == ':'; });
  return time;
}

std::string SigningScope(const std::string& time, const std::string& region, const char* service) {
  return time.substr(0, time.find('T')) + "/" + region + "/" + service + "/aws4_request";
}

std::string SignatureV4(const std::string& request, const std::string& time,
                        const std::string& scope, const S3Keys& keys) {
  std::string key = "AWS4" + keys.secret_access_key;
  for (const std::string_view part : Split(scope, '/')) key = HmacOf(HashKind::kSha256, key, part);
  const std::string text =
      "AWS4-HMAC-SHA256\n" + time + "\n" + scope + "\n" + ToHex(HashOf(HashKind::kSha256, request));
  return ToHex(HmacOf(HashKind::kSha256, key, text));
}

}  // namespace

// libcurl 7.88 signs in the wrong order if one header's name begins another's, as with SSE-KMS.
void SignS3Request(std::string_view method, std::string_view url, const std::string& region,
                   const S3Keys& keys, TimestampMs now, std::vector<std::string>& headers) {
  url.remove_prefix(url.find("//") + 2);
  const std::size_t slash = url.find('/'), mark = url.find('?');
  const std::string path(url.substr(slash, mark - slash));
  const std::string query(mark == url.npos ? "" : url.substr(mark + 1));
  const std::string time = AmzDate(now);
  headers.insert(headers.end(), {"Host: " + std::string(url.substr(0, slash)),
                                 "x-amz-date: " + time, "x-amz-content-sha256: UNSIGNED-PAYLOAD"});
  if (!keys.session_token.empty()) headers.push_back("x-amz-security-token: " + keys.session_token);

  std::map<std::string, std::string> by_name;
  for (const std::string_view header : headers) {
    const std::size_t colon = header.find(':');
    by_name[LowerCase(header.substr(0, colon))] = Trim(header.substr(colon + 1));
  }
  const std::string names = Join(by_name, ";", [](const auto& one) { return one.first; });
  std::string request = std::string(method) + "\n" + path + "\n" + query + "\n";
  for (const auto& [name, value] : by_name) request += name + ":" + value + "\n";
  request += "\n" + names + "\nUNSIGNED-PAYLOAD";

  const std::string scope = SigningScope(time, region, "s3");
  headers.push_back("Authorization: AWS4-HMAC-SHA256 Credential=" + keys.access_key_id + "/" +
                    scope + ", SignedHeaders=" + names +
                    ", Signature=" + SignatureV4(request, time, scope, keys));
}

std::string PresignMskConnect(const std::string& region, const S3Keys& keys, TimestampMs now) {
  const std::string host = "kafka." + region + ".amazonaws.com";
  const std::string time = AmzDate(now), scope = SigningScope(time, region, "kafka-cluster");
  std::map<std::string, std::string> parameters{
      {"Action", "kafka-cluster:Connect"},
      {"X-Amz-Algorithm", "AWS4-HMAC-SHA256"},
      {"X-Amz-Credential", keys.access_key_id + "/" + scope},
      {"X-Amz-Date", time},
      {"X-Amz-Expires", "900"},
      {"X-Amz-SignedHeaders", "host"}};
  if (!keys.session_token.empty()) parameters["X-Amz-Security-Token"] = keys.session_token;
  const std::string query = Join(parameters, "&", [](const auto& one) {
    return one.first + "=" + S3Client::Escape(one.second);
  });
  const std::string request =
      "GET\n/\n" + query + "\nhost:" + host + "\n\nhost\n" + ToHex(HashOf(HashKind::kSha256, ""));
  return "https://" + host + "/?" + query +
         "&X-Amz-Signature=" + SignatureV4(request, time, scope, keys);
}

}  // namespace gneiss::server::remote
