// SPDX-License-Identifier: Apache-2.0
#include "server/registry/rest/http_conventions.h"

#include <algorithm>
#include <charconv>
#include <utility>
#include <vector>

#include "server/base/text.h"
#include "server/net/http/http_json.h"
#include "server/registry/schema/json.h"
#include "server/registry/store/outcome.h"
#include "server/registry/store/subject.h"

namespace gneiss::registry {
namespace {

// In order of preference.
constexpr std::string_view kJsonMediaTypes[] = {
    kRegistryMediaType, "application/vnd.schemaregistry+json", "application/json"};

std::string BareMediaType(std::string_view text) {
  return LowerCase(Trim(text.substr(0, text.find(';'))));
}

double QualityOf(std::string_view range) {
  double quality = 1;
  for (const std::string_view part : Split(range, ';')) {
    const std::string_view parameter = Trim(part);
    if (parameter.starts_with("q="))
      std::from_chars(parameter.data() + 2, parameter.data() + parameter.size(), quality);
  }
  return quality;
}

// "name", ".name" and ":.name:" are all ".name".
std::string ContextInPath(std::string_view text) {
  if (text.starts_with(':')) text.remove_prefix(1);
  if (text.ends_with(':')) text.remove_suffix(1);
  return (text.starts_with('.') ? "" : ".") + std::string(text);
}

// Where the request names its subject, made if it is optional and absent. Null: nowhere.
std::string* SubjectIn(server::HttpTarget& target) {
  std::vector<std::string>& path = target.segments;
  if (path[0] == "config" || path[0] == "mode")
    return path.size() > 1 ? &path[1] : &path.emplace_back();
  if (path[0] == "compatibility") return path.size() > 2 ? &path[2] : nullptr;
  if (path[0] != "subjects" && path[0] != "schemas") return nullptr;
  if (path.size() == 1) return &target.query["subjectPrefix"];
  return path[0] == "subjects" ? &path[1] : &target.query["subject"];
}

}  // namespace

std::optional<std::string_view> ResponseMediaType(std::string_view accept) {
  if (accept.empty()) return kRegistryMediaType;
  bool has_wildcard = false;
  std::vector<std::string> named;
  for (const std::string_view range : Split(accept, ',')) {
    if (QualityOf(range) <= 0) continue;
    const std::string& type = named.emplace_back(BareMediaType(range));
    has_wildcard = has_wildcard || type == "*" || type == "*/*" || type == "application/*";
  }
  for (const std::string_view type : kJsonMediaTypes) {
    if (std::ranges::find(named, type) != named.end()) return type;
  }
  return has_wildcard ? std::optional(kRegistryMediaType) : std::nullopt;
}

bool IsRequestMediaType(std::string_view content_type) {
  const std::string type = BareMediaType(content_type);
  return type.empty() || type == "application/octet-stream" ||
         server::IsAmong(kJsonMediaTypes, type);
}

server::HttpResponse ErrorResponse(int code, std::string_view message) {
  Json body = Json::Object();
  body.Set("error_code", Json::Integer(code)).Set("message", Json::String(message));
  return {.status = code < 1000 ? code : code / 100,
          .body = WriteJson(body),
          .content_type = std::string(kRegistryMediaType)};
}

void RewriteResponse(server::HttpResponse& response) {
  if (response.status < 400 || response.body.starts_with(R"({"error_code":)")) return;
  const int code =
      response.status == 413 ? static_cast<int>(RegistryErrc::kSchemaTooLarge) : response.status;
  server::HttpResponse error =
      ErrorResponse(code, code == 404 ? "HTTP 404 Not Found" : server::ErrorIn(response.body));
  error.headers = std::move(response.headers);
  response = std::move(error);
}

void RewriteTarget(server::HttpTarget& target) {
  std::vector<std::string>& path = target.segments;
  while (path.size() > 1 && path.back().empty()) path.pop_back();
  if (path.size() > 1 && path.front().empty()) path.erase(path.begin());
  if (path.size() < 2 || path[0] != "contexts") return;
  const std::string context = path[1] = ContextInPath(path[1]);
  if (path.size() == 2) return;
  path.erase(path.begin(), path.begin() + 2);
  std::string* const subject = SubjectIn(target);
  if (subject != nullptr && !subject->starts_with(":.") && !subject->starts_with(":*:"))
    *subject = JoinSubject(context, *subject);
  if (path.back().empty()) path.pop_back();  // the config or mode of the default context
}

}  // namespace gneiss::registry
