// SPDX-License-Identifier: Apache-2.0
#include "server/remote/s3_signature.h"

#include <map>

#include "protocol/base/hex.h"
#include "protocol/base/text.h"
#include "protocol/base/utc_text.h"
#include "server/security/hashes.h"

namespace gneiss::server::remote {

// libcurl 7.88 signs in the wrong order if one header's name begins another's, as with SSE-KMS.
void SignS3Request(std::string_view method, std::string_view url, const std::string& region,
                   const S3Keys& keys, TimestampMs now, std::vector<std::string>& headers) {
  url.remove_prefix(url.find("//") + 2);
  const std::size_t slash = url.find('/'), mark = url.find('?');
  const std::string path(url.substr(slash, mark - slash));
  const std::string query(mark == url.npos ? "" : url.substr(mark + 1));
  std::string time = UtcText(now, TimePrecision::kSeconds);
  std::erase_if(time, [](char c) { return c == '-' || c == ':'; });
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

  const std::string scope = time.substr(0, time.find('T')) + "/" + region + "/s3/aws4_request";
  std::string key = "AWS4" + keys.secret_access_key;
  for (const std::string_view part : Split(scope, '/')) key = HmacOf(HashKind::kSha256, key, part);
  const std::string text =
      "AWS4-HMAC-SHA256\n" + time + "\n" + scope + "\n" + ToHex(HashOf(HashKind::kSha256, request));
  headers.push_back("Authorization: AWS4-HMAC-SHA256 Credential=" + keys.access_key_id + "/" +
                    scope + ", SignedHeaders=" + names +
                    ", Signature=" + ToHex(HmacOf(HashKind::kSha256, key, text)));
}

}  // namespace gneiss::server::remote
