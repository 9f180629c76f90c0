// SPDX-License-Identifier: Apache-2.0
#include "server/security/bearer_tokens.h"

#include <string>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "server/security/sasl_exchange.h"

namespace gneiss::server {
namespace {

using ::testing::HasSubstr;

// The examples A.2 and A.3 of RFC 7515: {"iss":"joe", "exp":1300819380, ...} by RS256 and ES256.
constexpr const char* kKeys = R"({"keys":[
  {"kty":"RSA","kid":"r","e":"AQAB","n":"ofgWCuLjybRlzo0tZWJjNiuSfb4p4fAkd_wWJcyQoTbji9k0l8W26mPddxHmfHQp-Vaw-4qPCJrcS2mJPMEzP1Pt0Bm4d4QlL-yRT-SFd2lZS-pCgNMsD1W_YpRPEwOWvG6b32690r2jZ47soMZo9wGzjb_7OMg0LOL-bSf63kpaSHSXndS5z5rexMdbBYUsLA9e-KXBdQOS-UTo7WTBEMa2R2CapHg665xsmtdVMTBQY4uDZlxvb3qCo5ZwKh9kG4LT6_I5IhlJH7aGhyxXFvUK-DWNmoudF8NAco9_h9iaGNj8q2ethFkMLs91kzk2PAcDTW9gb54h4FRWyuXpoQ"},
  {"kty":"oct","k":"AAAA"},
  {"kty":"EC","crv":"P-256","x":"f83OJ3D2xF1Bg8vub9tLe1gHMzV76e8Tus9uPHvRVEU",
   "y":"x_FEzRu9m36HLN_tue659LNpXW6pCyStikYjKIWI5a0"}]})";
const std::string kClaims =
    ".eyJpc3MiOiJqb2UiLA0KICJleHAiOjEzMDA4MTkzODAsDQogImh0dHA6Ly9leGFtcGxlLmNvbS9pc19yb290Ijp0cnV"
    "lfQ.";
const std::string kByRsa =
    "eyJhbGciOiJSUzI1NiJ9" + kClaims +
    "cC4hiUPoj9Eetdgtv3hF80EGrhuB__dzERat0XF9g2VtQgr9PJbu3XOiZj5RZmh7AAuHIm4Bh-0Qc_lF5YKt_O8W2Fp5"
    "jujGbds9uJdbF9CUAr7t1dnZcAcQjbKBYNX4BAynRFdiuB--f_nZLgrnbyTyWzO75vRK5h6xBArLIARNPvkSjtQBMHlb"
    "1L07Qe7K0GarZRmB_eSN9383LcOLn6_dO--xi12jzDwusC-eOkHWEsqtFZESc6BfI7noOPqvhJ1phCnvWh6IeYI2w9QO"
    "YEUipUTI8np6LbgGY9Fs98rqVt5AXLIhWkWywlVmtVrBp0igcN_IoypGlUPQGe77Rw";
const std::string kByCurve =
    "eyJhbGciOiJFUzI1NiJ9" + kClaims +
    "DtEhU3ljbEg8L38VWAfUAqOyKAM6-Xx-F4GawxaepmXFCgfTjDxw5djxLa8ISlSApmWQxfKTUJqPP3-Kg6NU1Q";
constexpr TimestampMs kExpires = 1'300'819'380'000;

class BearerTokensTest : public ::testing::Test {
 protected:
  static std::string Refusal(TokenRules rules, const std::string& token = kByCurve,
                             TimestampMs now = kExpires - 1000) {
    const auto checked = BearerTokens::Make(kKeys, std::move(rules)).value()->Check(token, now);
    return checked ? "" : checked.error().detail;
  }
  static TokenRules OfJoe() {
    return {.audiences = {}, .issuer = "joe", .user_claim = "iss", .requires_issued_at = false};
  }
};

TEST_F(BearerTokensTest, TokensAreCheckedByTheKeyOfTheirAlgorithm) {
  const auto tokens = BearerTokens::Make(kKeys, OfJoe()).value();
  for (const std::string& token : {kByRsa, kByCurve}) {
    const auto checked = tokens->Check(token, kExpires - 5000);
    ASSERT_TRUE(checked) << checked.error().detail;
    EXPECT_EQ(checked->user, "joe");
    EXPECT_EQ(checked->lifetime, std::chrono::seconds(5));
  }
}

TEST_F(BearerTokensTest, WhatIsChangedOrNotSignedIsRefused) {
  std::string changed = kByCurve;
  changed[30] = changed[30] == 'a' ? 'b' : 'a';
  EXPECT_NE(Refusal(OfJoe(), changed), "");
  // {"alg":"none"}, and {"alg":"HS256"}, whose secret would be the public key.
  EXPECT_THAT(Refusal(OfJoe(), "eyJhbGciOiJub25lIn0" + kClaims), HasSubstr("algorithm"));
  EXPECT_THAT(Refusal(OfJoe(), "eyJhbGciOiJIUzI1NiJ9" + kClaims + "AAAA"), HasSubstr("algorithm"));
  EXPECT_THAT(Refusal(OfJoe(), "eyJhbGciOiJFUzI1NiJ9" + kClaims), HasSubstr("no known key"));
  for (const char* token : {"", "a.b", "..", "a.b.c.d", "!.!.!"}) {
    EXPECT_NE(Refusal(OfJoe(), token), "") << token;
  }
}

TEST_F(BearerTokensTest, ATokenIsForATimeAnIssuerAndAnAudience) {
  EXPECT_EQ(Refusal(OfJoe(), kByCurve, kExpires + 29'000), "") << "clocks differ a little";
  EXPECT_THAT(Refusal(OfJoe(), kByCurve, kExpires + 30'000), HasSubstr("expired"));
  TokenRules rules = OfJoe();
  rules.issuer = "ann";
  EXPECT_THAT(Refusal(rules), HasSubstr("issuer"));
  rules = OfJoe();
  rules.audiences = {"kafka"};
  EXPECT_THAT(Refusal(rules), HasSubstr("audience"));
  rules = OfJoe();
  rules.user_claim = "sub";
  EXPECT_THAT(Refusal(rules), HasSubstr("no subject"));
}

TEST_F(BearerTokensTest, AFileWithoutUsableKeysIsRefused) {
  for (const char* keys : {"", "{}", "[]", R"({"keys":[]})", R"({"keys":[{"kty":"RSA"}]})"}) {
    EXPECT_FALSE(BearerTokens::Make(keys, {})) << keys;
  }
}

TEST_F(BearerTokensTest, NewKeysTakeThePlaceOfTheOldOnesUnlessTheyCannotBeRead) {
  constexpr const char* kOther = R"({"keys":[{"kty":"EC","crv":"P-256","kid":"new",
    "x":"MKBCTNIcKUSDii11ySs3526iDZ8AiTo7Tu6KPAqv7D4",
    "y":"4Etl6SRW2YiLUrN5vfvVHuhp7x8PxltmWWlbbM4IFyM"}]})";
  int asked = 0;
  const auto tokens = BearerTokens::Make(kOther, OfJoe(), [&asked] { ++asked; }).value();
  EXPECT_FALSE(tokens->Check(kByCurve, kExpires - 1000));
  EXPECT_EQ(asked, 0) << "the token names no key";
  // {"alg":"ES256","kid":"r"}
  EXPECT_FALSE(tokens->Check("eyJhbGciOiJFUzI1NiIsImtpZCI6InIifQ" + kClaims + "AAAA", kExpires));
  EXPECT_EQ(asked, 1);
  EXPECT_FALSE(tokens->Renew("{}"));
  EXPECT_TRUE(tokens->Renew(kKeys));
  EXPECT_TRUE(tokens->Check(kByCurve, kExpires - 1000));
}

TEST_F(BearerTokensTest, ARefusedTokenIsAnsweredOnceMoreBeforeTheLoginFails) {
  SaslSettings settings;
  settings.tokens = BearerTokens::Make(kKeys, OfJoe()).value();
  const ScramAccounts nobody;
  const auto exchange = SaslExchange::Begin(SaslMechanism::kOauthBearer, settings, nobody,
                                            Clock::System());  // the token has expired long ago
  EXPECT_EQ(exchange
                ->Answer("n,,\x01"
                         "auth=Bearer " +
                         kByCurve + "\x01\x01")
                .value(),
            R"({"status":"invalid_token"})");
  EXPECT_FALSE(exchange->Answer("\x01"));
  EXPECT_EQ(exchange->user(), "");
}

TEST_F(BearerTokensTest, AnIssuerCanWithdrawItsLastKey) {
  const auto tokens = BearerTokens::Make(kKeys, OfJoe()).value();
  EXPECT_TRUE(tokens->Renew(R"({"keys":[]})"));
  EXPECT_FALSE(tokens->Check(kByCurve, kExpires - 1000));
}

}  // namespace
}  // namespace gneiss::server
