// SPDX-License-Identifier: Apache-2.0
#include "server/registry/store/compatibility.h"
#include "server/registry/store/lookup.h"
#include "server/registry/store/store_test.h"

namespace gneiss::registry {
namespace {

using enum Deletion;

std::string RecordSchema(const std::string& name, const std::string& field_type) {
  return "{'type':'record','name':'" + name + "','fields':[{'name':'f','type':'" + field_type +
         "'}]}";
}

std::string ReferenceTo(const std::string& name) {
  return "'references':[{'name':'" + name + "','subject':'" + name + "','version':-1}]";
}

TEST_F(StoreTest, ASchemaHasOneIdInEachContext) {
  EXPECT_EQ(Add("a", "'int'"), 1);
  EXPECT_EQ(Add("a", "'long'"), 2);
  EXPECT_EQ(Add("a", "{ 'type': 'int' }"), 1);  // an old version, so it is not checked
  EXPECT_EQ(Add("b", "'long'"), 2);
  EXPECT_EQ(Add(":.c:d", "'long'"), 1);
  EXPECT_EQ(Versions("a"), "1=1 2=2 ");
  EXPECT_EQ(GetById(state, 1, "unknown").value()->subject, "a");
  EXPECT_EQ(GetById(state, 1, "d").value()->subject, ":.c:d");
  EXPECT_EQ(CodeOf(GetById(state, 2, ":.c:")), 40403);
  EXPECT_EQ(ListSubjects(state, ":*:", Deleted::kExclude).size(), 3U);
  EXPECT_EQ(ListSubjects(state, "", Deleted::kExclude).size(), 2U);
  EXPECT_EQ(Commit(DeleteContext(state, ".c")), 42211);
}

TEST_F(StoreTest, BadRequestsWriteNothing) {
  for (const char* subject : {"__GLOBAL", ":.__GLOBAL:a", ":*:a", ":.c:", "a\nb", "\xff"}) {
    EXPECT_EQ(Add(subject, "'int'"), 42208) << subject;
  }
  EXPECT_EQ(Add("a", ""), 42201);
  EXPECT_EQ(Add("a", "'int'", "'schemaType':'XML'"), 42201);
  EXPECT_EQ(Add("a", "'int'", ReferenceTo("missing")), 42201);
  EXPECT_EQ(Add("a", "'int'", "'version':2"), 42201);
  EXPECT_EQ(Add("a", "{'type':'int','x':'" + std::string(kStoreRecordBytesMax, 'x') + "'}"), 42209);
  EXPECT_EQ(Configure("a", "'compatibility':'SIDEWAYS'"), 42203);
  EXPECT_EQ(Configure("a", "'defaultMetadata':{'tags':[]}"), 400);
  EXPECT_TRUE(log.empty());
}

TEST_F(StoreTest, TheLevelSelectsDirectionsAndVersions) {
  Configure("a", "'compatibility':'none'");
  Add("a", "'string'");
  Add("a", "'long'");
  const auto accepted = [&](const std::string& level) {
    Configure("a", "'compatibility':'" + level + "'");
    std::string verdicts;
    for (const char* schema : {"'int'", "'long'", "'double'", "['string','long']"}) {
      verdicts += TestCompatibility(state, "a", {}, Request(schema)).value().empty() ? 'y' : 'n';
    }
    return verdicts;
  };
  EXPECT_EQ(accepted("NONE"), "yyyy");
  EXPECT_EQ(accepted("BACKWARD"), "nyyy");
  EXPECT_EQ(accepted("BACKWARD_TRANSITIVE"), "nnny");
  EXPECT_EQ(accepted("FORWARD"), "yynn");
  EXPECT_EQ(accepted("FORWARD_TRANSITIVE"), "nnnn");
  EXPECT_EQ(accepted("FULL"), "nynn");
  EXPECT_EQ(accepted("FULL_TRANSITIVE"), "nnnn");
  Delete("a", 1);
  EXPECT_EQ(accepted("FULL_TRANSITIVE"), "nynn");
  EXPECT_EQ(Add("a", "{}", "'schemaType':'JSON'"), 40901);
  Configure("a", "'compatibilityGroup':'major'");
  EXPECT_EQ(Add("a", "'null'", "'metadata':{'properties':{'major':2}}"), 3);
  EXPECT_EQ(Add("a", "'double'"), 40901);
}

TEST_F(StoreTest, DeletionTakesTwoStepsAndFreesNoId) {
  Add("a", "'int'");
  Configure("a", "'compatibility':'NONE'");
  EXPECT_EQ(Delete("a", kPermanent), 40405);
  EXPECT_EQ(Delete("a", 1, kPermanent), 40407);
  EXPECT_EQ(Delete("a"), 0);
  EXPECT_EQ(Delete("a"), 40404);
  EXPECT_EQ(Delete("a", 1), 40406);
  EXPECT_EQ(CodeOf(GetById(state, 1, "")), 0);
  EXPECT_EQ(CodeOf(LookUp(state, "a", Request("'int'"), Deleted::kExclude)), 40401);
  EXPECT_EQ(Add("a", "'int'"), 1);
  EXPECT_EQ(Delete("a", kLatestVersion), 0);
  EXPECT_EQ(Versions("a"), "-2=1 ");
  EXPECT_EQ(CodeOf(GetConfig(state, "a")), 0);
  EXPECT_EQ(Delete("a", kPermanent), 0);
  CompactAndReload(log.size());
  EXPECT_EQ(CodeOf(GetConfig(state, "a")), 40408);
  Add("a", "'int'");
  EXPECT_EQ(Versions("a"), "1=2 ");
}

TEST_F(StoreTest, ReferencesAreTransitiveAndPreventDeletion) {
  Add(":.c:A", RecordSchema("A", "int"));
  Add(":.c:B", RecordSchema("B", "A"), ReferenceTo("A"));
  EXPECT_EQ(Add(":.c:C", RecordSchema("C", "A"), ReferenceTo("B")), 3);
  EXPECT_EQ(ReferencedBy(state, ":.c:B", 1).value().at(0)->id, 3);
  EXPECT_EQ(Delete(":.c:B"), 42206);
  Delete(":.c:C");
  EXPECT_EQ(Delete(":.c:B"), 0);
  EXPECT_EQ(Delete(":.c:B", 1, kPermanent), 42206);
  EXPECT_EQ(CodeOf(ParseEntry(state, GetById(state, 3, ":.c:").value())), 0);
}

TEST_F(StoreTest, ReadOnlyModeStillFindsWhatIsRegistered) {
  Add("a", "'int'");
  Commit(SetMode(state, "", Mode::kReadOnly, Force::kNo));
  EXPECT_EQ(Add("a", "{'type':'int'}"), 1);
  EXPECT_EQ(Add("a", "'long'"), 42205);
  EXPECT_EQ(Delete("a"), 42205);
  EXPECT_EQ(Configure("a", "'normalize':true"), 42205);
  Commit(SetMode(state, "a", Mode::kReadWrite, Force::kNo));
  EXPECT_EQ(Add("a", "'long'"), 2);
}

TEST_F(StoreTest, ImportKeepsIdsAndVersions) {
  Add("a", "'int'");
  EXPECT_EQ(Add("a", "'null'", "'id':50"), 42205);
  EXPECT_EQ(Commit(SetMode(state, "a", Mode::kImport, Force::kNo)), 42205);
  EXPECT_EQ(Commit(SetMode(state, "a", Mode::kImport, Force::kYes)), 0);
  EXPECT_EQ(Add("a", "'null'"), 42205);
  EXPECT_EQ(Add("a", "'null'", "'id':1"), 42205);
  EXPECT_EQ(Add("a", "'null'", "'id':50,'version':1"), 42205);
  EXPECT_EQ(Add("a", "'null'", "'id':50,'version':7"), 50);
  EXPECT_EQ(Add("a", "'null'", "'id':50"), 50);
  EXPECT_EQ(Versions("a"), "1=1 7=50 ");
  EXPECT_EQ(Add("b", "'long'"), 51);
  Add("a", "'bytes'", "'id':2147483647,'version':2147483647");
  EXPECT_EQ(Add("a", "'float'", "'id':60"), 42205);
  EXPECT_EQ(Add("c", "'float'"), 42205);
}

TEST_F(StoreTest, EachMemberOfAConfigIsInheritedByItself) {
  Configure(":.__GLOBAL:", "'compatibility':'forward','validateRules':true");
  Configure("", "'compatibility':'full_transitive','normalize':true,'alias':'x'");
  Configure("a", "'normalize':false");
  const auto member = [&](const char* scope, const char* key) {
    const Json config = EffectiveConfig(state, scope);
    return config.Find(key) != nullptr ? WriteJson(*config.Find(key)) : "absent";
  };
  EXPECT_EQ(member("a", "compatibilityLevel"), R"("FULL_TRANSITIVE")");
  EXPECT_EQ(member("a", "normalize"), "false");
  EXPECT_EQ(member("a", "validateRules"), "true");
  EXPECT_EQ(member("a", "alias"), "absent");
  EXPECT_EQ(member(":.c:a", "compatibilityLevel"), R"("FORWARD")");
  EXPECT_EQ(member(":.__GLOBAL:", "normalize"), "absent");
  Add("a", "'int'");
  EXPECT_EQ(Add("a", "'long'"), 40901);
}

TEST_F(StoreTest, AnImportIsNotNormalized) {
  Configure("", "'normalize':true");
  Commit(SetMode(state, "a", Mode::kImport, Force::kNo));
  const std::string text = "{'type':'object','title':'Order'}";
  EXPECT_EQ(Add("a", text, "'schemaType':'JSON','id':7"), 7);
  EXPECT_EQ(GetById(state, 7, "").value()->content.text, Quoted(text));
}

TEST_F(StoreTest, AConfigKeepsMembersThatAreNotSent) {
  Configure(":.c:", "'compatibility':'full'");
  Configure(":.c:", "'normalize':true,'unknown':1");
  EXPECT_EQ(EffectiveConfig(state, ":.c:a"),
            JsonOf("{'normalize':true,'compatibilityLevel':'FULL'}"));
  EXPECT_EQ(Add(":.c:a", "{'b':1,'a':2}", "'schemaType':'JSON'"), 1);
  EXPECT_EQ(Add(":.c:b", "{'a':2,'b':1}", "'schemaType':'JSON'"), 1);
  Configure(":.c:other", "'alias':'a'");
  EXPECT_EQ(ResolveAlias(state, ":.c:other"), ":.c:a");
  EXPECT_EQ(Commit(DeleteConfig(state, ":.c:a")), 40401);
}

TEST_F(StoreTest, MetadataAndRulesAreInheritedAndMerged) {
  Add("a", "'int'",
      "'metadata':{'properties':{'y':'own','z':'own'}},"
      "'ruleSet':{'domainRules':[{'name':'r','type':'OLD'}]}");
  Configure("a",
            "'defaultMetadata':{'properties':{'x':'default','y':'default'}},"
            "'overrideMetadata':{'properties':{'z':'override'}},"
            "'overrideRuleSet':{'domainRules':[{'name':'r','type':'CEL'}]}");
  EXPECT_EQ(Add("a", "'long'"), 2);
  EXPECT_EQ(Add("a", "'long'"), 2);
  const EntryPtr entry = LookUp(state, "a", Request("'long'"), Deleted::kExclude).value();
  EXPECT_EQ(entry->content.metadata,
            JsonOf("{'properties':{'x':'default','y':'own','z':'override'}}"));
  EXPECT_EQ(entry->content.rule_set, JsonOf("{'domainRules':[{'name':'r','kind':'TRANSFORM',"
                                            "'mode':'WRITEREAD','type':'CEL','disabled':false}]}"));
  EXPECT_EQ(GetLatestWithMetadata(state, "a", {{"z", "own"}}, Deleted::kExclude).value()->id, 1);
}

TEST_F(StoreTest, VersionMinusOneMakesAnOldSchemaTheLatest) {
  Add("a", "'bytes'");
  Add("a", "'string'");
  EXPECT_EQ(Add("a", "'bytes'", "'version':-1"), 3);
  EXPECT_EQ(Add("a", "'bytes'", "'version':-1"), 3);
  EXPECT_EQ(Add("a", "'bytes'"), 1);
}

}  // namespace
}  // namespace gneiss::registry
