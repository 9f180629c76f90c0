// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <functional>
#include <optional>
#include <string>

#include "server/metadata/acl.h"
#include "server/net/http/http_message.h"

namespace gneiss::server {

// The WWW-Authenticate header of a 401 response.
inline constexpr char kBasicChallenge[] = R"(Basic realm="Gneiss", charset="UTF-8")";

// HttpPermission is what a route requires of its caller. It has no default, so a route without one
// does not compile. Threads: any.
class HttpPermission {
 public:
  // Everybody, even without credentials. The handler can still ask HttpCaller::may.
  static HttpPermission Public();
  // Over TCP the route does not exist.
  static HttpPermission ControlSocketOnly();
  static HttpPermission OnCluster(AclOperation operation);
  // On the resource whose name is the value of this path parameter.
  static HttpPermission OnResource(AclOperation operation, AclResourceType type,
                                   std::string path_parameter);
  // By a function that does the work of DenialOf. On the control socket the route does not exist.
  using Check = std::function<std::optional<HttpResponse>(const HttpRequest&)>;
  static HttpPermission CheckedBy(Check check);

  bool is_public() const { return kind_ == Kind::kPublic; }
  const std::optional<std::string>& path_parameter() const { return path_parameter_; }
  bool IsVisibleTo(const HttpPeer& peer) const {
    if (kind_ == Kind::kCheck) return !peer.is_control_socket;
    return kind_ != Kind::kControlSocket || peer.is_control_socket;
  }

  // The 401 or 403 response; none if the request is permitted. May block.
  std::optional<HttpResponse> DenialOf(const HttpRequest& request) const;

 private:
  enum class Kind { kPublic, kControlSocket, kAcl, kCheck };

  HttpPermission(Kind kind, HttpAction action) : kind_(kind), action_(action) {}

  Kind kind_;
  HttpAction action_;
  Check check_;
  std::optional<std::string> path_parameter_;
};

}  // namespace gneiss::server
