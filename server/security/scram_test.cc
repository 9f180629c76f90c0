// SPDX-License-Identifier: Apache-2.0
#include "server/security/scram.h"

#include <gtest/gtest.h>

#include "protocol/base/base64.h"
#include "server/testing/scram_client.h"

namespace gneiss::server {
namespace {

// The example of RFC 7677.
constexpr const char* kServerFirst =
    "r=rOprNGfwEbeRWgbNEkqO%hvYDpWUa2RaTCAfuxFIlj)hNlF$k0,s=W22ZaJ0SNY7soEsUEjb6gQ==,i=4096";
constexpr const char* kClientFinal =
    "c=biws,r=rOprNGfwEbeRWgbNEkqO%hvYDpWUa2RaTCAfuxFIlj)hNlF$k0,"
    "p=dHzbZapWIk4jUhN+Ute9ytag9zjfMHgsqmmiz7AndVQ=";
constexpr const char* kServerSignature = "6rriTRBi23WpRR/wtup+mMhUZUn/dB5nLTJRsjl95G4=";

TEST(ScramTest, TheExampleOfTheRfcComesOut) {
  const ScramCredential credential = CredentialOf(
      ScramMechanism::kSha256, "pencil", FromBase64("W22ZaJ0SNY7soEsUEjb6gQ==").value(), 4096);
  const auto first = ParseScramClientFirst("n,,n=user,r=rOprNGfwEbeRWgbNEkqO");
  const auto final = ParseScramClientFinal(kClientFinal);
  ASSERT_TRUE(first && final);
  EXPECT_EQ(first->user, "user");
  EXPECT_EQ(final->channel_binding, first->gs2_header);
  const std::string text = first->bare + "," + kServerFirst + "," + final->without_proof;
  EXPECT_TRUE(IsScramProof(ScramMechanism::kSha256, credential, text, final->proof));
  EXPECT_FALSE(IsScramProof(ScramMechanism::kSha256, credential, text + "x", final->proof));
  EXPECT_EQ(Base64(ScramServerSignature(ScramMechanism::kSha256, credential, text)),
            kServerSignature);
  EXPECT_EQ(testing::ScramClient(ScramMechanism::kSha256, "user", "pencil").Final(kServerFirst),
            kClientFinal);
}

TEST(ScramTest, NamesAreUnescapedAndExtensionsRead) {
  const auto first = ParseScramClientFirst("n,a=x=2Cy,n=x=2Cy=3D,r=abc,tokenauth=true");
  ASSERT_TRUE(first) << first.error().detail;
  EXPECT_EQ(first->authorization_id, "x,y");
  EXPECT_EQ(first->user, "x,y=");
  EXPECT_EQ(first->gs2_header, "n,a=x=2Cy,");
  EXPECT_TRUE(first->is_token);
}

TEST(ScramTest, MessagesThatCannotBeReadAreRefused) {
  for (const char* message :
       {"", "n", "n,,", "x,,n=a,r=b", "p=tls-unique,,n=a,r=b", "n,b,n=a,r=b", "n,,m=x,n=a,r=b",
        "n,,n=,r=b", "n,,n=a=2,r=b", "n,,n=a", "n,,n=a,r=", "n,,n=a,r=b c", "n,,r=b,n=a"}) {
    EXPECT_FALSE(ParseScramClientFirst(message)) << message;
  }
  for (const char* message : {"", "c=biws,r=a", "c=biws,r=a,p=x", "c=!,r=a,p=AAAA", "r=a,p=AAAA",
                              "c=biws,p=AAAA", "c=biws,r=,p=AAAA"}) {
    EXPECT_FALSE(ParseScramClientFinal(message)) << message;
  }
}

}  // namespace
}  // namespace gneiss::server
