// SPDX-License-Identifier: Apache-2.0
// An input has one response on each line, as STATUS|ETAG|BODY, or is that of a credentials
// endpoint.
#include <glog/logging.h>
#include <string>
#include <string_view>

#include "protocol/base/text.h"
#include "server/base/text.h"
#include "server/remote/testing/scripted_s3.h"

namespace gneiss::server::remote {
namespace {

std::deque<S3Client::Response> ResponsesOf(std::string_view input) {
  std::deque<S3Client::Response> responses;
  for (const std::string_view line : Split(input, '\n')) {
    std::vector<std::string_view> fields = Split(line, '|');
    fields.resize(3);
    responses.push_back({ParseNumber<long>(fields[0]).value_or(200), std::string(fields[2]),
                         std::string(fields[1])});
  }
  return responses;
}

void FuzzS3Responses(std::string_view input) {
  FLAGS_minloglevel = google::GLOG_FATAL;
  ScriptedS3 s3;
  const auto store = [&] {
    s3.responses = ResponsesOf(input);
    return s3.store;
  };
  // What is listed may be deleted.
  for (const std::string& key : store()->List("topics/t/").value_or(std::vector<std::string>()))
    CHECK(key.starts_with("topics/t/") && !key.contains("/.") && !key.contains('?')) << key;
  if (const auto part = store()->Get("key", engine::ObjectStore::Range{0, 5}))
    CHECK_EQ(part->bytes.size(), 5U);
  if (const auto whole = store()->Get("key", std::nullopt)) CHECK(!whole->etag.empty());
  if (const auto etag = store()->PutIf("key", "bytes", R"("a")")) CHECK(!etag->empty());
  std::ignore = store()->Put("key", engine::BodyOf("bytes"));
  std::ignore = store()->Delete("key");

  const auto variable = [](std::string_view name) -> std::string {
    return name == "AWS_CONTAINER_CREDENTIALS_FULL_URI" ? "http://127.0.0.1/keys" : "";
  };
  const auto respond = [input](const CredentialsRequest&) { return std::string(input); };
  if (const auto keys = MakeCredentialsSource("container", "", variable).value()(respond))
    CHECK(keys->IsValid());
}

}  // namespace
}  // namespace gneiss::server::remote

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  gneiss::server::remote::FuzzS3Responses({reinterpret_cast<const char*>(data), size});
  return 0;
}
