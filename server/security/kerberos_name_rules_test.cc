// SPDX-License-Identifier: Apache-2.0
#include "server/security/kerberos_name_rules.h"

#include <gtest/gtest.h>

namespace gneiss::server {
namespace {

std::string KerberosUser(std::string_view rules, const std::string& principal) {
  return KerberosNameRules::Parse(rules, "HOME").value().UserOf(principal).value_or("refused");
}

TEST(KerberosNameRulesTest, DefaultTakesThePrimaryOfTheDefaultRealmOnly) {
  EXPECT_EQ(KerberosUser("DEFAULT", "alice@HOME"), "alice");
  EXPECT_EQ(KerberosUser("DEFAULT", "kafka/host@HOME"), "kafka");
  for (const char* const other : {"alice@OTHER", "alice@home", "alice", "@HOME", "a/b/c@HOME",
                                  R"(admin\/x@HOME)", R"(a\@HOME)", "WELLKNOWN/ANONYMOUS@HOME"}) {
    EXPECT_EQ(KerberosUser("DEFAULT", other), "refused") << other;
  }
}

TEST(KerberosNameRulesTest, TheFirstRuleThatAppliesCounts) {
  const char* const rules = "RULE:[1:$1@$0](.*@AD)s/@.*//L, RULE:[2:$2-$1](db.*)/U, DEFAULT";
  EXPECT_EQ(KerberosUser(rules, "Alice@AD"), "alice");
  EXPECT_EQ(KerberosUser(rules, "Alice@AD.OTHER"), "refused");
  EXPECT_EQ(KerberosUser(rules, "app/db1@HOME"), "DB1-APP");
  EXPECT_EQ(KerberosUser(rules, "app/web@HOME"), "app");
}

TEST(KerberosNameRulesTest, SubstitutionsAreJavas) {
  EXPECT_EQ(KerberosUser("RULE:[1:$1]s/a/o/", "banana@X"), "bonana");
  EXPECT_EQ(KerberosUser("RULE:[1:$1]s/a/o/g", "banana@X"), "bonono");
  EXPECT_EQ(KerberosUser("RULE:[1:$1]s/.*/x/g", "banana@X"), "xx");
  EXPECT_EQ(KerberosUser(R"(RULE:[1:$1]s/(.)\.(.*)/$2\$$1/g/U)", "a.bc@X"), "BC$A");
}

TEST(KerberosNameRulesTest, ANameThatIsNotSimpleDoesNotFallThrough) {
  EXPECT_EQ(KerberosUser("RULE:[1:$1@$0],DEFAULT", "alice@HOME"), "refused");
  EXPECT_EQ(KerberosUser("RULE:[1:$1]s/.*//,DEFAULT", "alice@HOME"), "refused");
}

TEST(KerberosNameRulesTest, InvalidRulesAreRefused) {
  for (const char* const rule :
       {"default", "RULE:[1:$2]", "RULE:[1:$10]", "RULE:[1:$]", "RULE:[:a]", "RULE:[1:$1]([)",
        "RULE:[1:$1]s/a/$1/", "RULE:[1:$1]s/a/b/x"}) {
    EXPECT_FALSE(KerberosNameRules::Parse(rule, "HOME")) << rule;
  }
}

}  // namespace
}  // namespace gneiss::server
