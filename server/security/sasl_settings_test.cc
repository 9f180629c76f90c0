// SPDX-License-Identifier: Apache-2.0
#include "server/security/sasl_settings.h"

#include <chrono>
#include <fstream>
#include <string>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "engine/testing/temp_dir.h"
#include "protocol/base/base64.h"

namespace gneiss::server {
namespace {

using ::testing::ElementsAre;
using ::testing::HasSubstr;
using ::testing::Not;

constexpr const char* kPlainConfig = "listener.name.in.plain.sasl.jaas.config";
constexpr const char* kAlice =
    "org.apache.kafka.common.security.plain.PlainLoginModule required user_alice=\"hush\";";

SaslSettings Read(const ConfigMap& values) {
  WatchedFiles files;
  auto settings = ReadSaslSettings(ListenerSettings(values, "IN"), "IN", files);
  EXPECT_TRUE(settings) << settings.error().detail;
  return settings.value_or(SaslSettings());
}
std::string Refusal(const ConfigMap& values) {
  WatchedFiles files;
  const auto settings = ReadSaslSettings(ListenerSettings(values, "IN"), "IN", files);
  return settings ? "" : settings.error().detail;
}

TEST(SaslSettingsTest, EachListenerHasItsMechanismsAndUsers) {
  const SaslSettings settings =
      Read({{"sasl.enabled.mechanisms", "SCRAM-SHA-512"},
            {"listener.name.in.sasl.enabled.mechanisms", "PLAIN, SCRAM-SHA-256"},
            {"connections.max.reauth.ms", "5000"},
            {kPlainConfig, kAlice}});
  EXPECT_THAT(settings.MechanismNames(), ElementsAre("PLAIN", "SCRAM-SHA-256"));
  EXPECT_EQ(settings.mechanisms.at(SaslMechanism::kPlain), std::chrono::seconds(5));
  EXPECT_EQ(settings.plain_passwords.at("alice"), "hush");
}

TEST(SaslSettingsTest, UsersOfPlainMayStandInAFile) {
  const engine::testing::TempDir dir;
  const std::string path = (dir.path() / "jaas.conf").string();
  std::ofstream(path) << "KafkaServer { " << kAlice << " };\nin.KafkaServer { " << kAlice
                      << " a.PlainLoginModule required user_bob=b; };\n";
  const ConfigMap values{{"sasl.enabled.mechanisms", "PLAIN"},
                         {"java.security.auth.login.config", path}};
  EXPECT_EQ(Read(values).plain_passwords.size(), 2U);
}

TEST(SaslSettingsTest, WhatCannotWorkIsRefusedInASentence) {
  EXPECT_THAT(Refusal({}),
              HasSubstr("sasl.enabled.mechanisms=GSSAPI: GSSAPI needs Krb5LoginModule"));
  EXPECT_THAT(Refusal({{"sasl.enabled.mechanisms", "NTLM"}}),
              HasSubstr("the listener IN can have"));
  EXPECT_THAT(Refusal({{"sasl.enabled.mechanisms", "PLAIN"}}),
              HasSubstr("listener.name.in.plain.sasl.jaas.config: PLAIN needs users"));
  // Kafka ignores it without the prefix, too.
  EXPECT_THAT(Refusal({{"sasl.enabled.mechanisms", "PLAIN"}, {"sasl.jaas.config", kAlice}}),
              HasSubstr("PLAIN needs users"));
  const std::string broken =
      Refusal({{"sasl.enabled.mechanisms", "PLAIN"}, {kPlainConfig, "x required user_a=\"hush\""}});
  EXPECT_THAT(broken, HasSubstr("semicolon"));
  EXPECT_THAT(broken, Not(HasSubstr("hush")));
  EXPECT_THAT(Refusal({{"sasl.enabled.mechanisms", "PLAIN"},
                       {"java.security.auth.login.config", "/nowhere"}}),
              HasSubstr("the file cannot be read"));
}

TEST(SaslSettingsTest, TokensOfAnyAudienceOrIssuerAreTakenWhenThatIsAskedFor) {
  ConfigMap values{{"sasl.enabled.mechanisms", "OAUTHBEARER"},
                   {"sasl.oauthbearer.jwks.endpoint.url", "file:///nowhere"}};
  EXPECT_EQ(Refusal(values),
            "listener.name.in.sasl.oauthbearer.expected.audience: OAUTHBEARER needs it, unless "
            "sasl.oauthbearer.allow.unverified.audience=true");
  values["sasl.oauthbearer.expected.audience"] = "kafka";
  EXPECT_THAT(Refusal(values), HasSubstr("sasl.oauthbearer.allow.unverified.issuer=true"));
  values["sasl.oauthbearer.allow.unverified.issuer"] = "True";
  EXPECT_THAT(Refusal(values), HasSubstr("/nowhere"));
}

constexpr const char* kBearerConfig = "listener.name.in.oauthbearer.sasl.jaas.config";
const ConfigMap kUnsecuredTokens{
    {"sasl.enabled.mechanisms", "OAUTHBEARER"},
    {kBearerConfig, "OAuthBearerLoginModule required unsecuredValidatorRequiredScope=\"a b\";"}};

TEST(SaslSettingsTest, UnsecuredTokensHaveTheirClaimsChecked) {
  const SaslSettings settings = Read(kUnsecuredTokens);
  ASSERT_NE(settings.tokens, nullptr);
  const auto check = [&](std::string_view claims) {
    const auto checked = settings.tokens->Check(
        Base64Url(R"({"alg":"none"})") + "." + Base64Url(claims) + ".", 5000);
    return checked ? checked->user : checked.error().detail;
  };
  EXPECT_EQ(check(R"({"sub":"alice","exp":9,"scope":["b","a"]})"), "alice");
  EXPECT_THAT(check(R"({"sub":"alice","exp":9,"scope":"a"})"), HasSubstr("scope"));
  EXPECT_THAT(check(R"({"sub":"alice","exp":4,"scope":["a","b"]})"), HasSubstr("expired"));
}

TEST(SaslSettingsTest, AForgottenJwksUrlDoesNotAllowUnsecuredTokens) {
  for (ConfigMap values : std::vector<ConfigMap>{
           {{kBearerConfig, "OAuthBearerLoginModule required;"}},
           {{"sasl.oauthbearer.expected.audience", "kafka"}},
           {{"listener.name.other.sasl.oauthbearer.jwks.endpoint.url", "file:/keys"}},
           {{kSignedTokensOnly, "true"}},
           {{"sasl.server.callback.handler.class", "OAuthBearerValidatorCallbackHandler"}}}) {
    values.insert(kUnsecuredTokens.begin(), kUnsecuredTokens.end());
    EXPECT_THAT(Refusal(values), HasSubstr("needs the issuer's keys"));
  }
}

}  // namespace
}  // namespace gneiss::server
