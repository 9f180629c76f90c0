// SPDX-License-Identifier: Apache-2.0
#include "server/security/tls_context.h"

#include <algorithm>
#include <fstream>
#include <string>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "engine/testing/temp_dir.h"
#include "server/security/tls_changes.h"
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

TEST_F(TlsContextTest, AChangeMustNotCutABrokerOff) {
  using testing::MadeCertificate;
  using testing::MakeCertificate;
  InterBrokerTls listener{.host = "node"};
  const auto settings = [this](const std::string& name, const MadeCertificate& key,
                               const MadeCertificate& issuer) {
    return ConfigMap{{"ssl.keystore.location", Write(name + "-key.pem", key.Both())},
                     {"ssl.truststore.location", Write(name + "-ca.pem", issuer.certificate)},
                     {"ssl.client.auth", "required"}};
  };
  const ConfigMap before = settings("old", MakeCertificate("node", "", &own_), own_);
  const auto refusal = [&](const MadeCertificate& key, const MadeCertificate& issuer) {
    const ConfigMap after = settings("new", key, issuer);
    const Status valid = CheckInterBrokerTlsChange({before, "IN"}, {after, "IN"}, listener);
    return valid ? "" : valid.error().detail;
  };
  const MadeCertificate foreign = MakeCertificate("node", "other");
  EXPECT_EQ(refusal(MakeCertificate("node", "renamed", &own_), own_), "");
  EXPECT_THAT(refusal(MakeCertificate("node", "", &own_, -1), own_), HasSubstr("verify failed"));
  EXPECT_THAT(refusal(foreign, own_), HasSubstr("verify failed"));
  EXPECT_THAT(refusal(foreign, foreign), HasSubstr("verify failed"));
  EXPECT_THAT(refusal(MakeCertificate("another", "", &own_), own_), HasSubstr("is not for node"));
  listener.has_authorizer = true;
  EXPECT_EQ(refusal(MakeCertificate("node", "", &own_), own_), "");
  EXPECT_THAT(refusal(MakeCertificate("node", "renamed", &own_), own_),
              HasSubstr("another subject"));
  listener.has_peers = false;
  EXPECT_EQ(refusal(foreign, foreign), "");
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
