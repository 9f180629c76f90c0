// SPDX-License-Identifier: Apache-2.0
#include "server/admin/console/schema_registration.h"

#include <algorithm>
#include <cerrno>

#include <boost/json/parse.hpp>
#include <boost/json/serialize.hpp>

#include "server/admin/console/json_api.h"
#include "server/admin/console/schema_routes.h"
#include "server/registry/rest/route_runner.h"

namespace gneiss::server::console {
namespace {

Result<boost::json::object> ParseRegistryResponse(const HttpResponse& response) {
  boost::system::error_code error;
  boost::json::value json = boost::json::parse(response.body, error);
  if (!json.is_object()) return Fail(Errc::kCorrupt, "the registry's response is not an object");
  if (response.status == 200) return std::move(json.get_object());
  const std::string message(json.at("message").as_string());
  if (response.status == 403) return Fail(Errc::kInvalidArgument, message, EACCES);
  if (response.status == 409) return Fail(Errc::kAlreadyExists, message);
  return Fail(response.status < 500 ? Errc::kInvalidArgument : Errc::kTimedOut, message);
}

}  // namespace

Result<boost::json::object> RegisterSchema(const ConsoleRequest& request) {
  GNEISS_ASSIGN_OR_RETURN(SchemaRegistry* const schemas, RegistryOf(request));
  GNEISS_ASSIGN_OR_RETURN(auto body, ParseBody(request.http.body, {"schema", "type", "references",
                                                                   "dry_run", "confirm"}));
  GNEISS_ASSIGN_OR_RETURN(const bool is_dry_run,
                          IsDryRunElseConfirmed(body, request.http.path_parameters.at("subject")));
  if (!body["schema"].is_string()) return Fail(Errc::kInvalidArgument, "schema must be a string");
  boost::json::object content;
  content["schema"] = body["schema"];
  content["schemaType"] = body["type"];
  content["references"] = body["references"];
  HttpRequest forwarded = request.http;
  forwarded.target.query.clear();
  forwarded.headers = {{"content-type", "application/json"}};
  forwarded.body = boost::json::serialize(content);

  const std::vector<registry::RestRoute> routes = registry::SubjectRoutes();
  const registry::RestRoute& original =
      *std::ranges::find(routes, AclOperation::kWrite, &registry::RestRoute::operation);
  registry::RestRoute route = original;
  boost::json::object out{{"dry_run", is_dry_run}};
  route.handler = [&](const registry::Call& call) {
    registry::Outcome<registry::Reply> reply = original.handler(call);
    out["subject"] = call.subject;
    out["is_new"] = reply && !reply->records.empty();
    if (reply && is_dry_run) reply->records.clear();
    return reply;
  };
  GNEISS_ASSIGN_OR_RETURN(auto entry, ParseRegistryResponse(registry::RunRoute(
                                          *schemas, route, forwarded, request.access)));
  for (const char* const name : {"id", "version", "schema"}) out[name] = entry[name];
  return out;
}

}  // namespace gneiss::server::console
