// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>

#include <boost/asio/awaitable.hpp>

#include "protocol/api_keys.h"
#include "protocol/base/result.h"
#include "server/base/loops/await_callback.h"
#include "server/base/principal.h"

namespace gneiss::server {

class MutationQuota;

using protocol::ApiKey;

// For whom a request is made.
struct AskingClient {
  Principal principal;
  std::string client_id;
  std::string host;  // its address as text
};

// In whichever version both sides know.
inline constexpr std::int16_t kAnyVersion = -1;

// How a request came: decides which error codes and fields the answer may use.
struct ControllerRequest {
  std::int16_t version = kAnyVersion;
  MutationQuota* quota = nullptr;          // what partitions are charged to; null: to nobody
  std::optional<AskingClient> client{};    // none: the broker itself asks
  std::weak_ptr<const void> connection{};  // of NodeApis: expires when it is closed
};

// Whose what is made belongs to.
inline Principal PrincipalOf(const ControllerRequest& who) {
  return who.client ? who.client->principal : Principal();
}

// A request and the place for its response, without their types: ControllerApiList::Visit restores
// them. It owns nothing.
class ControllerCall {
 public:
  template <class Request, class Response>
  ControllerCall(const ControllerRequest& who, const Request& request, Response& response)
      : key_(static_cast<ApiKey>(Request::kApiKey)),
        who_(&who),
        request_(&request),
        response_(&response) {
    static_assert(Request::kApiKey == Response::kApiKey && Request::kName.ends_with("Request") &&
                  Response::kName.ends_with("Response"));
  }

  ApiKey key() const { return key_; }
  const ControllerRequest& who() const { return *who_; }

 private:
  template <class... Apis>
  friend struct ControllerApiList;

  ApiKey key_;
  const ControllerRequest* who_;
  const void* request_;
  void* response_;
};

// Controller takes the requests that change metadata. Standalone the LocalController serves them;
// in a cluster they go to the active KRaft controller in an Envelope. Requests and answers are
// therefore the wire's own. Standalone, an answer comes only when the records are fsynced and every
// subscriber has seen the new image.
// Threads: any loop; each call resumes its caller on the caller's executor.
class Controller {
 public:
  virtual ~Controller() = default;

  // REQUIRES: api_list.h has the API.
  template <class Response, class Request>
  boost::asio::awaitable<Response> Submit(ControllerRequest who, Request request) {
    Response response;
    co_await Await(ControllerCall(who, request, response));
    co_return response;
  }

  // What a controller implements: fills in the response, then calls `done` once, on any thread. The
  // messages of `call` live until then.
  virtual void Serve(ControllerCall call, Resume done) = 0;

  // Reserves a block of producer ids; the first of it (see kProducerIdBlockLength).
  virtual boost::asio::awaitable<Result<std::int64_t>> AllocateProducerIds() = 0;

  // In which versions the controller takes an API that is passed on to it, as far as is known;
  // clients are told no others. None: all that the handler serves.
  struct ServedVersions {
    std::int16_t min = 0;
    std::int16_t max = 0;
  };
  virtual std::optional<ServedVersions> VersionsOf(std::int16_t /*api_key*/) const { return {}; }

 private:
  boost::asio::awaitable<void> Await(ControllerCall call);
};

inline constexpr std::int32_t kProducerIdBlockLength = 1000;

}  // namespace gneiss::server
