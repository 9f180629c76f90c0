// SPDX-License-Identifier: Apache-2.0
#include "server/admin/pages.h"

#include <string_view>
#include <utility>

#include "server/admin/metrics/metric_families.h"

namespace gneiss::server {
namespace {

constexpr char kJson[] = "application/json";

std::string JsonText(std::string_view text) {
  constexpr char kDigits[] = "0123456789abcdef";
  std::string out = "\"";
  for (const char c : text) {
    if (c == '"' || c == '\\') {
      out += {'\\', c};
    } else if (static_cast<unsigned char>(c) < ' ') {
      out += "\\u00";
      out += {kDigits[c >> 4], kDigits[c & 15]};
    } else {
      out += c;
    }
  }
  return out + "\"";
}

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

HttpResponse OnlyBy(const char* methods) {
  return {.status = 405, .body = std::string("only by ") + methods + "\n", .allow = methods};
}

// Whoever has not logged in is asked to; a browser then asks its user.
HttpResponse RefusePage(const HttpRequest& request, const char* operation) {
  if (request.user.empty()) {
    return {.status = 401,
            .body = "this needs a login\n",
            .login = "Basic realm=\"Gneiss\", charset=\"UTF-8\""};
  }
  return {.status = 403,
          .body = "User:" + request.user + " may not " + operation + " the cluster\n"};
}

}  // namespace

HttpResponse Pages::Answer(const HttpRequest& request) const {
  if (request.path == "/snapshot") {
    return request.method == "POST" ? Snapshot(request) : OnlyBy("POST");
  }
  if (request.path == "/flush" && request.is_from_control_socket) {
    return request.method == "POST" ? Flush() : OnlyBy("POST");
  }
  const bool known =
      request.path == "/metrics" || request.path == "/healthz" || request.path == "/readyz";
  if (!known) return {.status = 404, .body = "there are /metrics, /healthz, /readyz, /snapshot\n"};
  if (request.method != "GET") return OnlyBy("GET, HEAD");
  if (request.path == "/readyz") return Ready(request);
  if (request.path == "/metrics") {
    return request.trust == HttpTrust::kStranger ? RefusePage(request, "DESCRIBE") : Metrics();
  }
  return *AnswerAtOnce(request);
}

std::optional<HttpResponse> Pages::AnswerAtOnce(const HttpRequest& request) {
  if (request.path != "/healthz" || request.method != "GET") return std::nullopt;
  return HttpResponse{.body = "ok\n"};  // it answers, so it lives
}

HttpResponse Pages::Flush() const {
  const Status flushed = sources_.flush();
  if (flushed) return {.body = "flushed\n"};
  return {.status = HttpStatusOf(flushed.error().code), .body = flushed.error().detail + "\n"};
}

HttpResponse Pages::Metrics() const {
  return {.body = sources_.metrics(), .content_type = kMetricsContentType};
}

// Why not, and which stores there are, is not for strangers; orchestrators do without a login.
HttpResponse Pages::Ready(const HttpRequest& request) const {
  Readiness readiness = sources_.readiness();
  if (request.trust == HttpTrust::kStranger) readiness.text.resize(readiness.text.find('\n') + 1);
  return {.status = readiness.ready ? 200 : 503, .body = std::move(readiness.text)};
}

HttpResponse Pages::Snapshot(const HttpRequest& request) const {
  if (request.trust != HttpTrust::kOperator) {
    const bool can_log_in = request.trust == HttpTrust::kStranger || !request.user.empty();
    if (can_log_in && !request.is_from_page) return RefusePage(request, "ALTER");
    return {.status = 403,
            .body =
                "{\"error\":\"only from the broker's own machine, and not from a browser; "
                "with authentication or ACLs, only for an authenticated user or by the control "
                "socket\"}\n",
            .content_type = kJson};
  }
  const auto to = request.query.find("to");
  if (to == request.query.end()) {
    return {.status = 400, .body = "{\"error\":\"say where: ?to=DIR\"}\n", .content_type = kJson};
  }
  const Result<engine::SnapshotReport> report = sources_.snapshot(to->second);
  if (report) return {.body = SnapshotJson(*report), .content_type = kJson};
  return {.status = HttpStatusOf(report.error().code),
          .body = "{\"error\":" + JsonText(report.error().detail) + "}\n",
          .content_type = kJson};
}

std::string ErrorIn(std::string_view body) {
  constexpr std::string_view kBegin = "{\"error\":\"", kEnd = "\"}\n";
  if (!body.starts_with(kBegin) || !body.ends_with(kEnd)) {
    return std::string(body.substr(0, body.find_last_not_of('\n') + 1));
  }
  body = body.substr(kBegin.size(), body.size() - kBegin.size() - kEnd.size());
  std::string text;
  for (std::size_t i = 0; i < body.size(); ++i) {
    if (body[i] == '\\' && ++i < body.size() && body[i] == 'u') {  // a control character
      text += ' ';
      i += 4;
    } else if (i < body.size()) {
      text += body[i];
    }
  }
  return text;
}

std::string SnapshotJson(const engine::SnapshotReport& report) {
  const auto number = [](const char* name, auto value) {
    return ",\"" + std::string(name) + "\":" + std::to_string(value);
  };
  const engine::TransferCounts& files = report.files;
  return "{\"directory\":" + JsonText(report.directory.string()) +
         ",\"scope\":\"this broker only, everything in it at one moment\"" +
         number("pause_us", report.pause.count()) + number("duration_us", report.duration.count()) +
         number("linked_files", files.linked_files) + number("linked_bytes", files.linked_bytes) +
         number("copied_files", files.copied_files) + number("copied_bytes", files.copied_bytes) +
         "}\n";
}

}  // namespace gneiss::server
