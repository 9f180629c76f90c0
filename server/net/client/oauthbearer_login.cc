// SPDX-License-Identifier: Apache-2.0
#include "server/net/client/oauthbearer_login.h"

#include <algorithm>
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
#include "server/security/jaas_config.h"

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

Result<std::string> TokenOfFile(const std::string& path) {
  const Result<std::string> token = ReadFileBytes(path);
  if (!token) return Fail(Errc::kInvalidArgument, "the token file cannot be read");
  return std::string(TrimWhitespace(*token));
}

Result<TokenRetriever> RetrieverFor(const std::string& url, const ClientProperties& properties,
                                    const ClientProperties& options, const LoginWarning& warn) {
  constexpr std::string_view kFileScheme = "file:";
  if (url.empty()) return TokenRetriever([options] { return UnsecuredJwt(options); });
  const std::string property = "org.apache.kafka.sasl.oauthbearer.allowed.urls";
  const std::string allowed = JavaPropertyIn(JavaOptionsOfEnvironment(), property);
  if (!allowed.empty() && std::ranges::count(SplitList(allowed), url) == 0) {
    return Fail(Errc::kInvalidArgument, "the URL is not in -D" + property);
  }
  if (!url.starts_with(kFileScheme)) return MakeHttpTokenRetriever(properties, options, warn);
  return TokenRetriever([path = url.substr(kFileScheme.size())] { return TokenOfFile(path); });
}

Result<std::string> BearerMessage(const TokenRetriever& retrieve,
                                  const ClientProperties& extensions) {
  constexpr char kFieldEnd = '\x01';
  GNEISS_ASSIGN_OR_RETURN(const std::string token, retrieve());
  std::string message = std::string("n,,") + kFieldEnd + "auth=Bearer " + token + kFieldEnd;
  for (const auto& [name, value] : extensions) {
    message.append(name).append("=").append(value) += kFieldEnd;
  }
  return message + kFieldEnd;
}

}  // namespace

Result<SaslLogin> OAuthBearerLogin(const ClientProperties& properties,
                                   const ClientProperties& options, const LoginWarning& warn) {
  const std::string key = "sasl.oauthbearer.token.endpoint.url";
  const std::string url = ClientProperty(properties, key);
  const auto invalid = [key, url](const Error& error) {
    return Fail(Errc::kInvalidArgument,
                (url.empty() ? "" : key + "=" + Quotable(url) + ": ") + error.detail);
  };
  const Result<TokenRetriever> retriever = RetrieverFor(url, properties, options, warn);
  if (!retriever) return invalid(retriever.error());
  const TokenRetriever retrieve = [invalid, get = *retriever]() -> Result<std::string> {
    Result<std::string> token = get();
    if (!token) return invalid(token.error());
    return token;
  };
  if (!url.starts_with("http")) GNEISS_RETURN_IF_ERROR(retrieve());
  SaslLogin login;
  login.mechanism = "OAUTHBEARER";
  login.bearer_message = std::bind_front(
      BearerMessage, retrieve,
      OptionsWithPrefix(options, url.empty() ? "unsecuredLoginExtension_" : "extension_"));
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
