// SPDX-License-Identifier: Apache-2.0
#include "server/net/client/client_credentials.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "server/base/read_file.h"
#include "server/base/text.h"
#include "server/security/jaas_config.h"
#include "server/security/kerberos_client.h"

namespace gneiss::server {
namespace {

struct ClientModules {
  std::string source;  // the setting or the file, for errors
  std::vector<JaasEntry> entries;
};

std::unexpected<Error> InvalidCredentials(const std::string& source, const std::string& reason) {
  return Fail(Errc::kInvalidArgument, source + ": " + reason);
}

Result<ClientModules> ModulesOfJaasFile() {
  const std::string java_options = JavaOptionsOfEnvironment();
  const std::string path = JaasFileIn(java_options);
  if (path.empty()) return ClientModules();
  GNEISS_ASSIGN_OR_RETURN(const std::string content, ReadFileBytes(path));
  auto sections = ParseJaasFile(content);
  if (!sections) return InvalidCredentials(path, sections.error().detail);
  ClientModules modules{path, std::move((*sections)["KafkaClient"])};
  for (JaasEntry& entry : modules.entries) {
    for (auto& [name, value] : entry.options) ExpandJavaProperties(java_options, value);
  }
  return modules;
}

ClientModules ModulesOfLibrdkafkaKerberos(const ClientProperties& properties) {
  const std::string keytab = ClientProperty(properties, "sasl.kerberos.keytab");
  if (keytab.empty())
    return {"sasl.mechanism=GSSAPI", {{"Krb5LoginModule", {{"useTicketCache", "true"}}}}};
  const std::string principal =
      ClientProperty(properties, "sasl.kerberos.principal", "kafkaclient");
  return {
      "sasl.kerberos.keytab",
      {{"Krb5LoginModule", {{"useKeyTab", "true"}, {"keyTab", keytab}, {"principal", principal}}}}};
}

std::string ClientMechanism(const ClientProperties& properties) {
  return ClientProperty(properties, "sasl.mechanism", "GSSAPI");
}

Result<ClientModules> FindClientModules(const ClientProperties& properties) {
  const std::string key = "sasl.jaas.config";
  if (const std::string text = ClientProperty(properties, key); !text.empty()) {
    auto entries = ParseJaasConfig(text);
    if (!entries) return InvalidCredentials(key, entries.error().detail);
    if (entries->size() != 1) return InvalidCredentials(key, "it must have one login module");
    return ClientModules{key, std::move(*entries)};
  }
  GNEISS_ASSIGN_OR_RETURN(ClientModules modules, ModulesOfJaasFile());
  if (!modules.entries.empty()) return modules;
  if (ClientMechanism(properties) == "GSSAPI") return ModulesOfLibrdkafkaKerberos(properties);
  if (properties.contains("sasl.username")) {
    const JaasEntry entry{"PlainLoginModule",
                          {{"username", ClientProperty(properties, "sasl.username")},
                           {"password", ClientProperty(properties, "sasl.password")}}};
    return ClientModules{"sasl.username and sasl.password", {entry}};
  }
  return Fail(Errc::kInvalidArgument,
              "Could not find a 'KafkaClient' entry in the JAAS configuration. sasl.jaas.config is "
              "not set, and java.security.auth.login.config in KAFKA_OPTS is " +
                  (modules.source.empty() ? "not set" : modules.source));
}

Result<SaslLogin> ReadBearerCredentials(const ClientProperties& properties,
                                        const LoginWarning& warn) {
  if (LowerCase(ClientProperty(properties, "enable.sasl.oauthbearer.unsecure.jwt")) == "true") {
    return OAuthBearerLogin(
        properties, OptionsOfLibrdkafkaJwt(ClientProperty(properties, "sasl.oauthbearer.config")),
        warn);
  }
  GNEISS_ASSIGN_OR_RETURN(const ClientModules modules, FindClientModules(properties));
  for (const JaasEntry& entry : modules.entries) {
    if (entry.module.ends_with("OAuthBearerLoginModule"))
      return OAuthBearerLogin(properties, entry.options, warn);
  }
  return InvalidCredentials(modules.source, "OAUTHBEARER needs OAuthBearerLoginModule");
}

Result<SaslLogin> ReadKerberosCredentials(const ClientProperties& properties) {
  if (properties.contains("sasl.username") && !properties.contains("sasl.mechanism"))
    return InvalidCredentials(
        "sasl.mechanism=GSSAPI",
        "sasl.username needs sasl.mechanism=PLAIN, SCRAM-SHA-256 or SCRAM-SHA-512");
  GNEISS_ASSIGN_OR_RETURN(const ClientModules modules, FindClientModules(properties));
  auto kerberos = ReadKerberosLogin(
      modules.entries, ClientProperty(properties, kKerberosServiceKey), JavaOptionsOfEnvironment());
  if (!kerberos && kerberos.error().code == Errc::kNotFound)
    return InvalidCredentials("sasl.mechanism=GSSAPI",
                              "it needs Krb5LoginModule in " + modules.source);
  if (!kerberos) return InvalidCredentials(modules.source, kerberos.error().detail);
  Result<SaslLogin> login = GssapiLogin(std::move(*kerberos));
  return login ? std::move(login) : InvalidCredentials(modules.source, login.error().detail);
}

}  // namespace

Result<SaslLogin> ReadClientCredentials(const ClientProperties& properties,
                                        const LoginWarning& warn) {
  const std::string mechanism = ClientMechanism(properties);
  if (mechanism == "GSSAPI") return ReadKerberosCredentials(properties);
  if (mechanism == "OAUTHBEARER") return ReadBearerCredentials(properties, warn);
  if (mechanism != "PLAIN" && !ScramHashOf(mechanism)) {
    return InvalidCredentials(
        "sasl.mechanism=" + Quotable(mechanism),
        "it must be PLAIN, SCRAM-SHA-256, SCRAM-SHA-512, OAUTHBEARER or GSSAPI");
  }
  GNEISS_ASSIGN_OR_RETURN(const ClientModules modules, FindClientModules(properties));
  const auto entry = std::ranges::find_if(modules.entries, [](const JaasEntry& one) {
    return one.module.ends_with("PlainLoginModule") || one.module.ends_with("ScramLoginModule");
  });
  if (entry == modules.entries.end()) {
    return InvalidCredentials(modules.source, "No LoginModule found for " +
                                                  Quotable(modules.entries.front().module) +
                                                  "; use PlainLoginModule or ScramLoginModule");
  }
  for (const std::string option : {"username", "password"}) {
    if (!entry->options.contains(option))
      return InvalidCredentials(modules.source, option + " not specified");
  }
  return SaslLogin{.mechanism = mechanism,
                   .user = entry->options.at("username"),
                   .password = entry->options.at("password"),
                   .by_token = LowerCase(ClientProperty(entry->options, "tokenauth")) == "true"};
}

}  // namespace gneiss::server
