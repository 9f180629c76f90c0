// SPDX-License-Identifier: Apache-2.0
#include "server/security/tls_context.h"

#include <algorithm>
#include <fstream>
#include <string>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "engine/testing/temp_dir.h"
#include "server/testing/certificates.h"

namespace gneiss::server {
namespace {

using ::testing::HasSubstr;

class TlsContextTest : public ::testing::Test {
 protected:
  std::string Write(const std::string& name, const std::string& text) {
    std::ofstream(dir_.path() / name) << text;
    return (dir_.path() / name).string();
  }
  // The reason why a listener cannot have these settings, beside a good key store.
  std::string Refusal(ConfigMap values) {
    values.try_emplace("ssl.keystore.location", Write("own.pem", own_.Both()));
    WatchedFiles files;
    const auto context =
        TlsContext::Read(ListenerSettings(values, "IN"), SecurityProtocol::kSsl, files);
    return context ? "" : context.error().detail;
  }

  const engine::testing::TempDir dir_;
  const testing::MadeCertificate own_ = testing::MakeCertificate("broker", "");
};

TEST_F(TlsContextTest, SettingsAsPeopleHaveThemAreTaken) {
  EXPECT_EQ(Refusal({}), "");
  EXPECT_EQ(Refusal({{"ssl.enabled.protocols", "TLSv1.2"},
                     {"ssl.cipher.suites",
                      "TLS_AES_256_GCM_SHA384,TLS_ECDHE_ECDSA_WITH_AES_256_GCM_SHA384"}}),
            "");
  EXPECT_EQ(Refusal({{"ssl.client.auth", "required"},
                     {"ssl.truststore.location", Write("ca.pem", own_.certificate)}}),
            "");
  // In one line, as environment variables have it.
  std::string key = own_.key, certificate = own_.certificate;
  std::ranges::replace(key, '\n', ' ');
  std::ranges::replace(certificate, '\n', ' ');
  EXPECT_EQ(Refusal({{"ssl.keystore.type", "PEM"},
                     {"ssl.keystore.location", ""},
                     {"ssl.keystore.key", key},
                     {"ssl.keystore.certificate.chain", certificate}}),
            "");
}

TEST_F(TlsContextTest, BrokersHaveToTrustTheirOwnCertificate) {
  const auto check = [this](const testing::MadeCertificate& key, const char* client_auth) {
    const ConfigMap values{{"ssl.keystore.location", Write("key.pem", key.Both())},
                           {"ssl.truststore.location", Write("ca.pem", own_.certificate)},
                           {"ssl.client.auth", client_auth}};
    return TlsContext::CheckTrustsItself(ListenerSettings(values, "IN"), SecurityProtocol::kSsl);
  };
  for (const char* client_auth : {"none", "required"}) {
    EXPECT_TRUE(check(own_, client_auth));
    EXPECT_TRUE(check(testing::MakeCertificate("renewed", "", &own_), client_auth));
    EXPECT_FALSE(check(testing::MakeCertificate("expired", "", &own_, -1), client_auth));
    const Status foreign = check(testing::MakeCertificate("foreign", ""), client_auth);
    ASSERT_FALSE(foreign);
    EXPECT_THAT(foreign.error().detail, HasSubstr("certificate verify failed"));
  }
}

TEST_F(TlsContextTest, WhatCannotWorkIsRefusedInASentence) {
  EXPECT_THAT(Refusal({{"ssl.keystore.location", ""}}),
              HasSubstr("listener.name.in.ssl.keystore.location: TLS needs a key store"));
  for (const std::string& missing : {std::string("/nowhere"), dir_.path().string()}) {
    EXPECT_THAT(Refusal({{"ssl.keystore.location", missing}}), HasSubstr("cannot be read"));
  }
  EXPECT_THAT(Refusal({{"ssl.keystore.location", Write("c.pem", own_.certificate)}}),
              HasSubstr("it must hold a key"));
  const auto other = testing::MakeCertificate("other", "");
  EXPECT_THAT(Refusal({{"ssl.keystore.location", Write("m.pem", other.key + own_.certificate)}}),
              HasSubstr("cannot be used"));
  EXPECT_THAT(Refusal({{"ssl.enabled.protocols", "SSLv3"}}), HasSubstr("TLSv1.3"));
  EXPECT_THAT(Refusal({{"ssl.cipher.suites", "ROT13"}}), HasSubstr("ssl.cipher.suites=ROT13"));
  EXPECT_THAT(Refusal({{"ssl.principal.mapping.rules", "x"}}), HasSubstr("RULE:"));
  EXPECT_THAT(Refusal({{"ssl.client.auth", "required"}, {"ssl.truststore.location", "/nowhere"}}),
              HasSubstr("ssl.truststore.location=/nowhere"));
}

TEST_F(TlsContextTest, ARenewedFileIsNoticed) {
  WatchedFiles files;
  const ConfigMap values{{"ssl.keystore.location", Write("own.pem", own_.Both())}};
  ASSERT_TRUE(TlsContext::Read(ListenerSettings(values, "IN"), SecurityProtocol::kSsl, files));
  EXPECT_FALSE(files.HaveChanged());
  Write("own.pem", own_.Both() + "\n");
  EXPECT_TRUE(files.HaveChanged());
}

TEST_F(TlsContextTest, AnUnknownClientAuthIsNotTakenForRequested) {
  EXPECT_THAT(Refusal({{"ssl.client.auth", "require"}}), HasSubstr("ssl.client.auth=require:"));
}

}  // namespace
}  // namespace gneiss::server
