// SPDX-License-Identifier: Apache-2.0
#include "server/net/client/oauthbearer_login.h"

#include <ctime>
#include <string>

#include <boost/json/array.hpp>
#include <boost/json/object.hpp>
#include <boost/json/serialize.hpp>
#include <boost/json/value.hpp>

#include "protocol/base/base64.h"
#include "server/base/read_file.h"
#include "server/base/text.h"
#include "server/config/config_schema.h"

namespace gneiss::server {
namespace {

// The options with this prefix, by the rest of their names.
ClientProperties OptionsWithPrefix(const ClientProperties& options, std::string_view prefix) {
  ClientProperties found;
  for (const auto& [name, value] : options) {
    if (name.starts_with(prefix)) found[name.substr(prefix.size())] = value;
  }
  return found;
}

Result<boost::json::object> UnsecuredClaims(const ClientProperties& options) {
  boost::json::object claims;
  for (const auto& [name, value] : OptionsWithPrefix(options, "unsecuredLoginStringClaim_")) {
    claims[name] = value;
  }
  for (const auto& [name, value] : OptionsWithPrefix(options, "unsecuredLoginNumberClaim_")) {
    GNEISS_RETURN_IF_ERROR(CheckConfigValue({.name = name, .type = ConfigType::kDouble}, value));
    claims[name] = ConfigDouble(value);
  }
  for (const auto& [name, value] : OptionsWithPrefix(options, "unsecuredLoginListClaim_")) {
    boost::json::array& list = claims[name].emplace_array();
    if (value.size() < 2) continue;  // the first character is the delimiter
    for (const std::string_view element : Split(std::string_view(value).substr(1), value.front())) {
      list.emplace_back(std::string(element));
    }
  }
  return claims;
}

Result<std::string> UnsecuredJwt(const ClientProperties& options) {
  const std::string claim = "unsecuredLoginStringClaim_" +
                            ClientProperty(options, "unsecuredLoginPrincipalClaimName", "sub");
  if (ClientProperty(options, claim).empty()) {
    return Fail(Errc::kInvalidArgument,
                "OAUTHBEARER needs sasl.oauthbearer.token.endpoint.url, or " + claim +
                    " in sasl.jaas.config");
  }
  const auto seconds = ParseJavaNumber<std::int32_t>(
      ClientProperty(options, "unsecuredLoginLifetimeSeconds", "3600"));
  if (!seconds)
    return Fail(Errc::kInvalidArgument, "unsecuredLoginLifetimeSeconds must be a number");
  GNEISS_ASSIGN_OR_RETURN(boost::json::object claims, UnsecuredClaims(options));
  const std::int64_t now = std::time(nullptr);
  claims["iat"] = now;
  claims["exp"] = now + *seconds;
  return Base64Url(R"({"alg":"none"})") + "." + Base64Url(boost::json::serialize(claims)) + ".";
}

Result<std::string> TokenOfFile(const std::string& url) {
  constexpr std::string_view kFileScheme = "file:";
  const std::string setting = "sasl.oauthbearer.token.endpoint.url=" + Quotable(url);
  if (!url.starts_with(kFileScheme)) {
    return Fail(Errc::kInvalidArgument, setting + ": only a file: URL of a token is supported");
  }
  const Result<std::string> token = ReadFileBytes(url.substr(kFileScheme.size()));
  if (!token) return Fail(Errc::kInvalidArgument, setting + ": the file cannot be read");
  return std::string(TrimWhitespace(*token));
}

Result<std::string> BearerMessage(const std::string& url, const ClientProperties& options) {
  constexpr char kFieldEnd = '\x01';
  GNEISS_ASSIGN_OR_RETURN(const std::string token,
                          url.empty() ? UnsecuredJwt(options) : TokenOfFile(url));
  std::string message = std::string("n,,") + kFieldEnd + "auth=Bearer " + token + kFieldEnd;
  const char* const prefix = url.empty() ? "unsecuredLoginExtension_" : "extension_";
  for (const auto& [name, value] : OptionsWithPrefix(options, prefix)) {
    message.append(name).append("=").append(value) += kFieldEnd;
  }
  return message + kFieldEnd;
}

}  // namespace

Result<SaslLogin> OAuthBearerLogin(const ClientProperties& properties,
                                   const ClientProperties& options) {
  const std::string url = ClientProperty(properties, "sasl.oauthbearer.token.endpoint.url");
  GNEISS_RETURN_IF_ERROR(BearerMessage(url, options));
  SaslLogin login;
  login.mechanism = "OAUTHBEARER";
  login.bearer_message = [url, options] { return BearerMessage(url, options); };
  return login;
}

ClientProperties OptionsOfLibrdkafkaJwt(std::string_view config) {
  ClientProperties given;
  for (const std::string_view pair : Split(config, ' ')) {
    const std::size_t equals = pair.find('=');
    if (equals != pair.npos) given.emplace(pair.substr(0, equals), pair.substr(equals + 1));
  }
  const std::string claim = ClientProperty(given, "principalClaimName", "sub");
  ClientProperties options = {
      {"unsecuredLoginPrincipalClaimName", claim},
      {"unsecuredLoginStringClaim_" + claim, ClientProperty(given, "principal")},
      {"unsecuredLoginLifetimeSeconds", ClientProperty(given, "lifeSeconds", "3600")}};
  if (given.contains("scope")) {
    options["unsecuredLoginListClaim_" + ClientProperty(given, "scopeClaimName", "scope")] =
        "," + given.at("scope");
  }
  for (const auto& [name, value] : OptionsWithPrefix(given, "extension_")) {
    options["unsecuredLoginExtension_" + name] = value;
  }
  return options;
}

}  // namespace gneiss::server
