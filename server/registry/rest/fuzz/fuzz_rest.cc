// SPDX-License-Identifier: Apache-2.0
#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>
#include <string>
#include <string_view>

#include <glog/logging.h>

#include "server/base/text.h"
#include "server/net/http/route_table.h"
#include "server/registry/rest/http_conventions.h"
#include "server/registry/rest/route_runner.h"

namespace gneiss::registry {
namespace {

struct FuzzedApi {
  FuzzedApi() {
    for (const auto& group : {SchemaRoutes(), SubjectRoutes(), ConfigRoutes()}) {
      for (const RestRoute& route : group) {
        routes.emplace(std::string(route.method) + route.path, route);
        table.Add({.method = route.method,
                   .path = route.path,
                   .origins = server::kAnyOrigin,
                   .permission = server::HttpPermission::Public(),
                   .handler = {}});
      }
    }
  }

  server::RouteTable table;
  std::map<std::string, RestRoute> routes;
  server::AuthorizerConfig no_acls;
  server::Access access{no_acls, {}, "", std::make_shared<const server::MetadataImage>()};
};

std::string_view TakeWord(std::string_view& line) {
  const std::string_view word = line.substr(0, line.find(' '));
  line.remove_prefix(std::min(line.size(), word.size() + 1));
  return word;
}

void ServeLine(std::string_view line, State& state) {
  static const FuzzedApi api;
  server::HttpRequest request{.method = std::string(TakeWord(line))};
  const auto target = server::ParseHttpTarget(TakeWord(line), server::RepeatedParameters::kAllowed);
  if (!target) return;
  request.target = *target;
  request.body = line;
  RewriteTarget(request.target);
  const auto match = api.table.Find(request);
  if (!match) return;
  request.path_parameters = match->path_parameters;
  const RestRoute& route = api.routes.at(request.method + match->route->path);
  const Outcome<Arguments> arguments = ParseArguments(request);
  const Outcome<Reply> reply = arguments ? RunCall(route, {request, *arguments, api.access, state})
                                         : std::unexpected(arguments.error());
  if (!reply) {
    const auto response =
        ErrorResponse(static_cast<int>(reply.error().code), reply.error().message);
    CHECK(response.status < 500 && ParseJson(response.body)) << response.body;
    return;
  }
  const bool is_json = reply->status != 204 && !match->route->path.ends_with("/schema");
  CHECK(!is_json || ParseJson(reply->body)) << reply->body;
  CHECK(reply->records.empty() || route.use == StoreUse::kWrite);
  for (const StoreRecord& record : reply->records) {
    CHECK(!state.Apply(record.key, record.value, 0).is_skipped)
        << record.key << record.value.value_or("");
  }
}

// Each line is a request to one registry: METHOD TARGET BODY. No request is a server error, each
// response is JSON, and the records of an acknowledged write can be replayed.
void FuzzRest(std::string_view input) {
  State state;
  for (const std::string_view line : Split(input, '\n')) ServeLine(line, state);
}

}  // namespace
}  // namespace gneiss::registry

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  FLAGS_minloglevel = google::GLOG_FATAL;
  gneiss::registry::FuzzRest({reinterpret_cast<const char*>(data), size});
  return 0;
}
