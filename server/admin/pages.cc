// SPDX-License-Identifier: Apache-2.0
#include "server/admin/pages.h"

#include <utility>

#include <boost/json/serialize.hpp>
#include <boost/json/value.hpp>

#include "server/admin/metrics/anonymous_metrics.h"
#include "server/admin/metrics/metric_families.h"
#include "server/net/http/http_json.h"

namespace gneiss::server {
namespace {

int HttpStatusOf(Errc code) {
  switch (code) {
    case Errc::kInvalidArgument:
      return 400;
    case Errc::kAlreadyExists:
      return 409;
    case Errc::kDiskFull:
      return 507;
    case Errc::kShuttingDown:  // or not there yet
      return 503;
    default:
      return 500;
  }
}

HttpResponse MetricsPage(const PageSources& sources, const HttpRequest& request) {
  std::string page = sources.metrics();
  if (sources.has_topics && !request.caller.sees_names()) page = WithoutNamedSeries(page);
  return {.body = std::move(page), .content_type = kMetricsContentType};
}

HttpResponse LivenessPage(const HttpRequest&) { return {.body = "ok\n"}; }

// Orchestrators get the first line without credentials. The reasons name stores and partitions.
HttpResponse ReadinessPage(const PageSources& sources, const HttpRequest& request) {
  Readiness readiness = sources.readiness();
  if (!request.caller.may({.operation = AclOperation::kDescribe}) ||
      (sources.has_topics && !request.caller.sees_names())) {
    readiness.text.resize(readiness.text.find('\n') + 1);
  }
  return {.status = readiness.ready ? 200 : 503, .body = std::move(readiness.text)};
}

HttpResponse SnapshotPage(const PageSources& sources, const HttpRequest& request) {
  const auto to = request.target.query.find("to");
  if (to == request.target.query.end()) return JsonErrorResponse(400, "missing parameter: ?to=DIR");
  const Result<engine::SnapshotReport> report = sources.snapshot(to->second);
  if (!report) return JsonErrorResponse(HttpStatusOf(report.error().code), report.error().detail);
  return {.body = SnapshotJson(*report), .content_type = kJsonContentType};
}

HttpResponse FlushPage(const PageSources& sources, const HttpRequest&) {
  const Status flushed = sources.flush();
  if (flushed) return {.body = "flushed\n"};
  return {.status = HttpStatusOf(flushed.error().code), .body = flushed.error().detail + "\n"};
}

HttpResponse SetAsidePage(const PageSources& sources, const HttpRequest& request) {
  if (!sources.set_aside) return JsonErrorResponse(400, "A controller stores no records.");
  Result<std::string> text = sources.set_aside(request.target.query);
  if (!text) return JsonErrorResponse(HttpStatusOf(text.error().code), text.error().detail);
  return {.body = std::move(*text)};
}

}  // namespace

RouteTable AdminRoutes(const PageSources& sources) {
  RouteTable routes;
  routes.Add({.method = "GET",
              .path = "/metrics",
              .origins = kScrapers,
              .permission = HttpPermission::OnCluster(AclOperation::kDescribe),
              .handler = std::bind_front(&MetricsPage, sources)});
  routes.Add({.method = "GET",
              .path = "/healthz",
              .origins = kAnyOrigin,
              .permission = HttpPermission::Public(),
              .handler = &LivenessPage,
              .runs_on_loop = true});
  routes.Add({.method = "GET",
              .path = "/readyz",
              .origins = kAnyOrigin,
              .permission = HttpPermission::Public(),
              .handler = std::bind_front(&ReadinessPage, sources)});
  routes.Add({.method = "POST",
              .path = "/snapshot",
              .origins = kNoPages,
              .permission = HttpPermission::OnCluster(AclOperation::kAlter),
              .handler = std::bind_front(&SnapshotPage, sources)});
  routes.Add({.method = "POST",
              .path = "/flush",
              .origins = kNoPages,
              .permission = HttpPermission::ControlSocketOnly(),
              .handler = std::bind_front(&FlushPage, sources)});
  routes.Add({.method = "POST",
              .path = "/set-aside",
              .origins = kNoPages,
              .permission = HttpPermission::ControlSocketOnly(),
              .handler = std::bind_front(&SetAsidePage, sources)});
  return routes;
}

std::string SnapshotJson(const engine::SnapshotReport& report) {
  boost::json::object fields;
  fields["directory"] = report.directory.string();
  fields["scope"] = "this broker only, everything in it at one moment";
  fields["pause_us"] = report.pause.count();
  fields["duration_us"] = report.duration.count();
  fields["linked_files"] = report.files.linked_files;
  fields["linked_bytes"] = report.files.linked_bytes;
  fields["copied_files"] = report.files.copied_files;
  fields["copied_bytes"] = report.files.copied_bytes;
  return boost::json::serialize(fields) + "\n";
}

}  // namespace gneiss::server
