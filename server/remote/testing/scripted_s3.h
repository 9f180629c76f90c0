// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <deque>
#include <memory>
#include <utility>
#include <vector>

#include "server/remote/s3_store.h"

namespace gneiss::server::remote {

// An S3 store that gets these responses in turn, and then none. It sends nothing. Threads: one.
class ScriptedS3 {
 public:
  explicit ScriptedS3(S3Options options = {})
      : store(MakeS3Store(std::make_unique<Client>(std::move(options), *this)).value()) {}

  std::deque<S3Client::Response> responses;
  std::vector<std::vector<std::string>> sent_headers;
  const std::shared_ptr<engine::ObjectStore> store;

 private:
  class Client final : public S3Client {
   public:
    Client(S3Options options, ScriptedS3& script) : S3Client(std::move(options)), script_(script) {}
    Result<Response> Send(const Request& request) override {
      script_.sent_headers.push_back(request.headers);
      if (script_.responses.empty()) return Fail(Errc::kStorage, "no response");
      Response response = std::move(script_.responses.front());
      script_.responses.pop_front();
      return response;
    }

   private:
    ScriptedS3& script_;
  };
};

}  // namespace gneiss::server::remote
