// SPDX-License-Identifier: Apache-2.0
#include "server/registry/rest/rest_server.h"

#include <utility>

#include <glog/logging.h>

#include "server/registry/rest/http_conventions.h"
#include "server/registry/rest/route_runner.h"
#include "server/registry/schema/limits.h"

namespace gneiss::server {
namespace {

constexpr int kRegistryConnectionsMax = 1024;
// Look-ups by id have threads of their own, so that they do not wait for writes.
constexpr std::size_t kRegistryLookUpThreads = 4;
constexpr std::size_t kRegistryOtherThreads = 8;

constexpr char kRegistryLoginHint[] =
    "This broker has authentication, ACLs or upstream credentials, so the Schema Registry needs an "
    "entry in listener.security.protocol.map: REGISTRY:SASL_SSL or REGISTRY:SASL_PLAINTEXT for "
    "logins, or REGISTRY:PLAINTEXT to serve everybody as User:ANONYMOUS";

}  // namespace

RestServer::RestServer(Parts parts) : parts_(std::move(parts)) {}

Result<std::unique_ptr<RestServer>> RestServer::Start(Parts parts) {
  std::unique_ptr<RestServer> rest(new RestServer(std::move(parts)));
  GNEISS_RETURN_IF_ERROR(rest->Listen());
  return rest;
}

Result<std::unique_ptr<HttpSecurity>> RestServer::ReadSecurity(HttpSecurity::Parts parts,
                                                               const RegistryListener& listener) {
  parts.listener_name = kRegistryListener;
  parts.requires_tls = listener.uses_tls;
  GNEISS_ASSIGN_OR_RETURN(auto security, HttpSecurity::Read(std::move(parts)));
  if (!listener.uses_tls && security->tls() != nullptr) {
    return Fail(Errc::kInvalidArgument,
                "the URL has http://, but listener.security.protocol.map gives REGISTRY a protocol "
                "with TLS: use https://");
  }
  return security;
}

Status RestServer::Listen() {
  GNEISS_ASSIGN_OR_RETURN(
      security_, ReadSecurity(parts_.security, {.address = {}, .uses_tls = parts_.uses_tls}));
  LOG_IF(WARNING, !security_->demands_login() && !security_->AdmitsAnonymous({.is_local = true}))
      << kRegistryLoginHint;
  HttpServerOptions options{.address = parts_.address,
                            .routes = Routes(),
                            .handler_threads = kRegistryLookUpThreads,
                            .interactive_threads = kRegistryOtherThreads,
                            .security = security_.get(),
                            .failed_login_delay = parts_.failed_login_delay,
                            .capacity = {.connections_max = kRegistryConnectionsMax,
                                         .authentications_max = kRegistryConnectionsMax,
                                         .interactive_requests_max = kRegistryConnectionsMax},
                            .repeated_parameters = RepeatedParameters::kAllowed,
                            .checks_permissions_on_loop = true,
                            .rewrite_target = registry::RewriteTarget,
                            .rewrite_response = registry::RewriteResponse};
  GNEISS_ASSIGN_OR_RETURN(http_, HttpServer::Start(std::move(options)));
  return {};
}

RouteTable RestServer::Routes() const {
  const HttpPermission permission =
      HttpPermission::CheckedBy([this](const HttpRequest& request) { return DenialOf(request); });
  RouteTable table;
  for (const auto& routes : {registry::SchemaRoutes(), registry::SubjectRoutes(),
                             registry::ConfigRoutes(), registry::ServerRoutes(parts_.cluster_id)}) {
    for (const registry::RestRoute& route : routes) {
      const std::string method = route.method;
      table.Add(
          {.method = method,
           .path = route.path,
           .origins = kApiClients,
           .permission = permission,
           .handler = [this, route](const HttpRequest& request) { return Serve(route, request); },
           .body_bytes_max = method == "POST" || method == "PUT" ? registry::kSchemaBytesMax : 0,
           .is_interactive = route.use != registry::StoreUse::kReadKnown,
           .try_on_loop =
               [this, route](const HttpRequest& request) { return TryOnLoop(route, request); }});
    }
  }
  return table;
}

std::optional<HttpResponse> RestServer::DenialOf(const HttpRequest& request) const {
  using enum HttpCaller::Authentication;
  if (request.caller.authentication == kNotRequired && !security_->AdmitsAnonymous(request.peer))
    return registry::ErrorResponse(403, kRegistryLoginHint);
  if (request.caller.authentication == kSucceeded || request.caller.authentication == kNotRequired)
    return std::nullopt;
  HttpResponse response = registry::ErrorResponse(401, "Unauthorized");
  response.headers["WWW-Authenticate"] = kBasicChallenge;
  return response;
}

Access RestServer::AccessOf(const HttpRequest& request) const {
  Principal principal;
  if (request.caller.authentication == HttpCaller::Authentication::kSucceeded)
    principal.name = request.caller.user;
  return {parts_.security.authorizer, principal, request.peer.host, parts_.security.image()};
}

std::optional<HttpResponse> RestServer::TryOnLoop(const registry::RestRoute& route,
                                                  const HttpRequest& request) const {
  if (route.use != registry::StoreUse::kReadKnown) return std::nullopt;
  return registry::TryKnownRoute(parts_.registry, route, request, AccessOf(request));
}

HttpResponse RestServer::Serve(const registry::RestRoute& route, const HttpRequest& request) const {
  return registry::RunRoute(parts_.registry, route, request, AccessOf(request));
}

}  // namespace gneiss::server
