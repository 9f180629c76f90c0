// SPDX-License-Identifier: Apache-2.0
#include "server/net/http/http_permission.h"

#include <utility>

#include "protocol/base/text.h"
#include "server/metadata/acl_names.h"
#include "server/net/http/http_json.h"

namespace gneiss::server {
namespace {

// "DESCRIBE the cluster", "READ topic orders".
std::string HttpActionText(const HttpAction& action) {
  const std::string operation(AclName(kAclOperationNames, action.operation));
  if (action.type == AclResourceType::kCluster) return operation + " the cluster";
  return operation + " " + LowerCase(AclName(kAclResourceTypeNames, action.type)) + " " +
         std::string(action.name);
}

HttpResponse DenialResponse(const HttpRequest& request, const HttpAction& action) {
  const HttpCaller& caller = request.caller;
  if (caller.authentication == HttpCaller::Authentication::kNotRequired) {
    return JsonErrorResponse(403,
                             "allowed only from the broker's own machine, and not from a browser; "
                             "with authentication or ACLs, only for an authenticated user or on "
                             "the control socket");
  }
  if (caller.authentication != HttpCaller::Authentication::kSucceeded) {
    return {.status = 401,
            .body = "authentication required\n",
            .headers = {{"WWW-Authenticate", kBasicChallenge}}};
  }
  return {.status = 403,
          .body = "User:" + caller.user + " may not " + HttpActionText(action) + "\n"};
}

}  // namespace

HttpPermission HttpPermission::Public() {
  return {Kind::kPublic, {.operation = AclOperation::kAll}};
}

HttpPermission HttpPermission::ControlSocketOnly() {
  return {Kind::kControlSocket, {.operation = AclOperation::kAll}};
}

HttpPermission HttpPermission::OnCluster(AclOperation operation) {
  return {Kind::kAcl, {.operation = operation}};
}

HttpPermission HttpPermission::OnResource(AclOperation operation, AclResourceType type,
                                          std::string path_parameter) {
  HttpPermission permission(Kind::kAcl, {.operation = operation, .type = type});
  permission.path_parameter_ = std::move(path_parameter);
  return permission;
}

HttpPermission HttpPermission::CheckedBy(Check check) {
  HttpPermission permission(Kind::kCheck, {.operation = AclOperation::kAll});
  permission.check_ = std::move(check);
  return permission;
}

std::optional<HttpResponse> HttpPermission::DenialOf(const HttpRequest& request) const {
  if (is_public()) return std::nullopt;
  if (kind_ == Kind::kCheck) return check_(request);
  HttpAction action = action_;
  if (path_parameter_) action.name = request.path_parameters.at(*path_parameter_);
  if (IsVisibleTo(request.peer) && request.caller.may(action)) return std::nullopt;
  return DenialResponse(request, action);
}

}  // namespace gneiss::server
