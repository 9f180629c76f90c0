// SPDX-License-Identifier: Apache-2.0
#include "server/net/http/route_table.h"

#include <algorithm>
#include <optional>
#include <string_view>
#include <utility>

#include <glog/logging.h>

#include "server/base/text.h"

namespace gneiss::server {
namespace {

std::optional<HttpParameters> MatchPath(const std::vector<std::string>& pattern,
                                        const std::vector<std::string>& segments) {
  if (pattern.size() != segments.size()) return std::nullopt;
  HttpParameters parameters;
  for (std::size_t i = 0; i < pattern.size(); ++i) {
    const std::string& wanted = pattern[i];
    if (wanted.starts_with('{') && wanted.ends_with('}') && !segments[i].empty()) {
      parameters.emplace(wanted.substr(1, wanted.size() - 2), segments[i]);
    } else if (wanted != segments[i]) {
      return std::nullopt;
    }
  }
  return parameters;
}

HttpResponse MethodNotAllowed(const std::string& allowed) {
  return {.status = 405,
          .body = "method not allowed; use " + allowed + "\n",
          .headers = {{"Allow", allowed}}};
}

}  // namespace

void RouteTable::Add(HttpRoute route) {
  std::optional<HttpTarget> target = ParseHttpTarget(route.path);
  CHECK(target.has_value()) << "invalid path " << route.path;
  std::vector<std::string> pattern = std::move(target->segments);
  CHECK(!route.runs_on_loop || (route.permission.is_public() && route.origins == kAnyOrigin))
      << route.path << " must be public";
  if (const auto& name = route.permission.path_parameter()) {
    CHECK(std::ranges::count(pattern, "{" + *name + "}") == 1)
        << route.path << " needs one parameter " << *name;
  }
  for (const Entry& earlier : entries_) {
    CHECK(earlier.route.method != route.method || !MatchPath(earlier.pattern, pattern))
        << earlier.route.path << " hides " << route.path;
  }
  entries_.push_back({.route = std::move(route), .pattern = std::move(pattern)});
}

std::expected<RouteTable::Match, HttpResponse> RouteTable::Find(const HttpRequest& request) const {
  std::vector<std::string_view> allowed;
  for (const auto& [route, pattern] : entries_) {
    std::optional<HttpParameters> parameters = MatchPath(pattern, request.target.segments);
    if (!parameters || !route.permission.IsVisibleTo(request.peer)) continue;
    if (route.method == request.method) {
      return Match{.route = &route, .path_parameters = std::move(*parameters)};
    }
    allowed.emplace_back(route.method);
    if (route.method == "GET") allowed.emplace_back("HEAD");
  }
  if (allowed.empty()) return std::unexpected(NotFound(request.peer));
  return std::unexpected(MethodNotAllowed(Join(Distinct(std::move(allowed)), ", ")));
}

HttpResponse RouteTable::NotFound(const HttpPeer& peer) const {
  std::vector<std::string_view> paths;
  for (const Entry& entry : entries_) {
    if (entry.route.permission.IsVisibleTo(peer)) paths.emplace_back(entry.route.path);
  }
  return {.status = 404,
          .body = "not found; the paths are " + Join(Distinct(std::move(paths)), ", ") + "\n"};
}

}  // namespace gneiss::server
