// SPDX-License-Identifier: Apache-2.0
#include "server/admin/console.h"

#include <algorithm>
#include <functional>

#include <boost/json/serialize.hpp>
#include <boost/json/value.hpp>

#include "server/admin/console/console_assets.h"
#include "server/admin/console/record_routes.h"
#include "server/admin/console/schema_routes.h"
#include "server/base/version.h"
#include "server/metadata/metadata_source.h"
#include "server/net/http/http_json.h"

namespace gneiss::server {
namespace {

HttpResponse AssetResponse(const HttpRequest& request) {
  const auto file = request.path_parameters.find("file");
  const std::string path = file == request.path_parameters.end() ? "/" : "/assets/" + file->second;
  const std::span<const ConsoleAsset> assets = ConsoleAssets();
  const auto asset = std::ranges::find(assets, path, &ConsoleAsset::path);
  if (asset == assets.end()) return JsonErrorResponse(404, "no such file");
  return WithBrowserPolicy(
      {.body = std::string(asset->bytes), .content_type = std::string(asset->content_type)});
}

HttpResponse SessionResponse(const ConsoleConfig& config, const ConsoleRequest& request) {
  boost::json::array allowed;
  for (const ConsoleAction action : config.allowed) allowed.emplace_back(ConsoleActionName(action));
  boost::json::object session;
  session["user"] = nullptr;
  if (!request.http.caller.user.empty()) session["user"] = request.http.caller.user;
  session["allow"] = std::move(allowed);
  session["version"] = kVersion;
  session["node_id"] = request.broker.config().node_id.value();
  session["cluster_id"] = request.broker.cluster_id();
  session["schema_registry"] = request.broker.schema_registry() != nullptr;
  return {.body = boost::json::serialize(session) + "\n", .content_type = kJsonContentType};
}

// /groups/-?group=.. names the group "..", which browsers would remove from a path.
HttpRequest WithNamesFromQuery(HttpRequest request) {
  for (auto& [name, value] : request.path_parameters) {
    if (value != "-") continue;
    if (auto given = request.target.query.extract(name)) value = std::move(given.mapped());
  }
  return request;
}

}  // namespace

class Console::GuardedRoutes final : public ConsoleRoutes {
 public:
  GuardedRoutes(const Console& owner, RouteTable& table) : owner_(owner), table_(table) {}

  void Get(std::string path, ConsoleHandler handler) override {
    Add("GET", std::move(path), std::nullopt, std::move(handler));
  }
  void Query(std::string path, ConsoleHandler handler) override {
    Add("POST", std::move(path), std::nullopt, std::move(handler));
  }
  void Post(std::string path, ConsoleAction action, ConsoleHandler handler) override {
    Add("POST", std::move(path), action, std::move(handler));
  }

 private:
  void Add(const std::string& method, std::string path, std::optional<ConsoleAction> action,
           ConsoleHandler handler) {
    table_.Add({.method = method,
                .path = std::move(path),
                .origins = {OriginPolicy::Pages::kSameOrigin, owner_.guard_.hosts()},
                .permission =
                    HttpPermission::CheckedBy(std::bind_front(&Console::DenialOf, &owner_, action)),
                .handler = std::bind_front(&Console::Serve, &owner_, std::move(handler)),
                .body_bytes_max = method == "POST" ? kConsoleBodyBytesMax : 0,
                .is_interactive = true});
  }

  const Console& owner_;
  RouteTable& table_;
};

void Console::AddRoutes(RouteTable& table) {
  for (const char* const path : {"/", "/assets/{file}"}) {
    table.Add({.method = "GET",
               .path = path,
               .origins = {OriginPolicy::Pages::kAny, guard_.hosts()},
               .permission = HttpPermission::CheckedBy(
                   std::bind_front(&ConsoleGuard::DenialOfAsset, &guard_)),
               .handler = &AssetResponse});
  }
  GuardedRoutes routes(*this, table);
  routes.Get("/session", std::bind_front(&SessionResponse, guard_.config()));
  overview_.AddRoutes(routes);
  console::AddRecordRoutes(routes);
  console::AddSchemaRoutes(routes);
}

void Console::Start(RequestSender& sender, std::vector<const LoopMetrics*> loops) {
  overview_.Start(broker_, std::move(loops));
  sender_ = &sender;
}

std::optional<HttpResponse> Console::DenialOf(std::optional<ConsoleAction> action,
                                              const HttpRequest& request) const {
  // Not 401, which would log the user out: no password is valid until the data is open.
  if (sender_ == nullptr) {
    return guard_.DenialOfAsset(request).value_or(
        JsonErrorResponse(503, "the console has not started"));
  }
  return guard_.DenialOfApi(request, action);
}

HttpResponse Console::Serve(const ConsoleHandler& handler, const HttpRequest& request) const {
  ClientIdentity caller{.client_id = "gneiss-console", .host = request.peer.host};
  if (!request.caller.user.empty()) caller.principal.name = request.caller.user;
  return WithBrowserPolicy(handler({.http = WithNamesFromQuery(request),
                                    .broker = broker_,
                                    .kafka = InternalClient(*sender_, caller),
                                    .access = Access(broker_.config().authorizer, caller.principal,
                                                     caller.host, broker_.metadata().image())}));
}

}  // namespace gneiss::server
