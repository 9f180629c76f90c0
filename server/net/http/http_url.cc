// SPDX-License-Identifier: Apache-2.0
#include "server/net/http/http_url.h"

#include <utility>

// Boost.URL uses std::aligned_storage, which C++23 deprecates.
#pragma GCC diagnostic push
#pragma GCC diagnostic ignored "-Wdeprecated-declarations"
#include <boost/url/encode.hpp>
#include <boost/url/parse.hpp>
#include <boost/url/rfc/unreserved_chars.hpp>
#include <boost/url/url.hpp>
#pragma GCC diagnostic pop

#include "protocol/base/text.h"

namespace gneiss::server {
namespace {

namespace urls = boost::urls;

// Input is escaped before it is parsed, even "%", except for these characters. Boost.URL's strict
// parser then accepts any bytes in a component, and decoding one gives it back as it was written.
constexpr auto kUnescapedInTarget = urls::unreserved_chars + "/?&=";
constexpr auto kUnescapedInUrl = urls::unreserved_chars + ":/?@";

std::optional<std::string> PercentDecode(std::string_view text, urls::encoding_opts options = {}) {
  const auto encoded = urls::make_pct_string_view(text);
  if (!encoded) return std::nullopt;
  return encoded->decode(options);
}

std::optional<HttpTarget> DecodeQuery(const urls::url_view& escaped) {
  urls::encoding_opts form;
  form.space_as_plus = true;
  HttpTarget target;
  if (escaped.encoded_query().empty()) return target;
  for (const auto parameter : escaped.encoded_params()) {
    if (parameter.key.empty() && !parameter.has_value) continue;
    const auto name = PercentDecode(parameter.key.decode(), form);
    const auto value = PercentDecode(parameter.value.decode(), form);
    if (!name || !value) return std::nullopt;
    if (!target.query.emplace(*name, *value).second) target.repeated.emplace(*name, *value);
  }
  return target;
}

std::optional<urls::url> ParseUrlReference(std::string_view text) {
  text = text.substr(0, text.find('#'));  // a fragment is never sent
  // The second attempt is for brackets that enclose no IPv6 address, and for host names that begin
  // like an IPv4 address (10.0.0.1.nip.io), of which Boost 1.81 takes the rest for the path.
  for (const auto& unescaped : {kUnescapedInUrl + "[]", kUnescapedInUrl - '.'}) {
    const std::string escaped = urls::encode(text, unescaped);
    const auto url = urls::parse_uri_reference(escaped);
    if (!url) continue;
    const bool has_relative_path = !url->encoded_path().empty() && !url->is_path_absolute();
    if (!url->has_authority() || !has_relative_path) return urls::url(*url);
  }
  return std::nullopt;
}

std::optional<HttpUrl> ToHttpUrl(const urls::url_view& escaped) {
  const bool uses_tls = escaped.scheme_id() == urls::scheme::https;
  if (!uses_tls && escaped.scheme_id() != urls::scheme::http) return std::nullopt;
  HttpUrl url{.uses_tls = uses_tls,
              .authority = escaped.encoded_host().decode(),
              .target = escaped.encoded_path().empty() ? "/" : escaped.path()};
  if (escaped.has_port()) url.authority += ":" + std::string(escaped.port());
  if (escaped.has_query()) url.target += "?" + escaped.query();
  if (escaped.host_address().empty() || url.authority.ends_with(':') || escaped.has_userinfo())
    return std::nullopt;
  return url;
}

}  // namespace

std::optional<HttpTarget> ParseHttpTarget(std::string_view text, RepeatedParameters repeated) {
  if (!text.starts_with('/')) return std::nullopt;
  if (!text.contains('?') && !text.contains('%')) {  // the common case: nothing to decode
    const std::vector<std::string_view> segments = Split(text.substr(1), '/');
    return HttpTarget{.segments = std::vector<std::string>(segments.begin(), segments.end())};
  }
  const std::string escaped = urls::encode(text, kUnescapedInTarget);
  const auto url = urls::parse_origin_form(escaped);
  if (!url) return std::nullopt;
  std::optional<HttpTarget> target = DecodeQuery(*url);
  if (!target) return std::nullopt;
  if (repeated == RepeatedParameters::kRejected && !target->repeated.empty()) return std::nullopt;
  const std::string path = url->path().substr(1);  // segments() would drop a leading "."
  for (const std::string_view segment : Split(path, '/')) {
    std::optional<std::string> decoded = PercentDecode(segment);
    if (!decoded) return std::nullopt;
    target->segments.push_back(std::move(*decoded));
  }
  return target;
}

std::string EncodeForQuery(std::string_view text) {
  return urls::encode(text, urls::unreserved_chars + '/');
}

std::optional<HttpUrl> ParseHttpUrl(std::string_view text) {
  const std::optional<urls::url> url = ParseUrlReference(text);
  return url ? ToHttpUrl(*url) : std::nullopt;
}

}  // namespace gneiss::server
