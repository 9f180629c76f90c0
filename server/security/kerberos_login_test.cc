// SPDX-License-Identifier: Apache-2.0
#include "server/security/kerberos_login.h"

#include <gtest/gtest.h>

namespace gneiss::server {
namespace {

Result<KerberosLogin> Krb5Module(const std::string& options, std::string_view service = "") {
  const auto text = "com.sun.security.auth.module.Krb5LoginModule required " + options + ";";
  return ReadKerberosLogin(ParseJaasConfig(text).value(), service, "");
}

TEST(KerberosLoginTest, AKeytabIsUsedOnlyIfAskedFor) {
  EXPECT_EQ(
      Krb5Module(R"(useKeyTab=TRUE keyTab="file:/k" principal="a")").value().modules[0].keytab,
      "/k");
  EXPECT_EQ(Krb5Module(R"(useTicketCache=true keyTab="/k")").value().modules[0].keytab, "");
  EXPECT_FALSE(Krb5Module(R"(keyTab="/k" principal="a")"));
  EXPECT_FALSE(Krb5Module(R"(useKeyTab=true keyTab="/k")"));
}

TEST(KerberosLoginTest, TheServiceNamesMustAgree) {
  EXPECT_EQ(Krb5Module("useTicketCache=true").value().service, "kafka");
  EXPECT_EQ(Krb5Module("useTicketCache=true", "a").value().service, "a");
  EXPECT_EQ(Krb5Module("useTicketCache=true serviceName=b").value().service, "b");
  EXPECT_FALSE(Krb5Module("useTicketCache=true serviceName=b", "a"));
}

TEST(KerberosLoginTest, UsableModulesAreKeptUpToTheFirstRequiredOne) {
  const auto entries = ParseJaasConfig(R"(
      Krb5LoginModule optional;
      Krb5LoginModule SUFFICIENT useTicketCache=true;
      Krb5LoginModule requisite useKeyTab=true keyTab="/k";
      Krb5LoginModule optional useTicketCache=true serviceName=b;)");
  const KerberosLogin login =
      ReadKerberosLogin(entries.value(), "", "-Dsun.security.krb5.principal=a").value();
  ASSERT_EQ(login.modules.size(), 2U);
  EXPECT_EQ(login.modules[1].principal, "a");
  EXPECT_EQ(AcceptorModule(login), &login.modules[1]);
  EXPECT_EQ(login.service, "b");
}

}  // namespace
}  // namespace gneiss::server
