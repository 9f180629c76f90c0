// SPDX-License-Identifier: Apache-2.0
#include "server/registry/store/lookup.h"
#include "server/registry/store/store_test.h"

namespace gneiss::registry {
namespace {

// As the first releases of Confluent's registry wrote it.
StoreRecord OldRecord(const std::string& subject, int id, const std::string& schema,
                      const std::string& members = "") {
  return {Quoted("{'subject':'" + subject + "','version':1,'magic':0,'keytype':'SCHEMA'}"),
          WriteJson(JsonOf("{" + members + "}")
                        .Set("id", Json::Integer(id))
                        .Set("schema", Json::String(Quoted(schema))))};
}

TEST_F(StoreTest, RecordsHaveConfluentsBytes) {
  Add(":.c:s", "'int'");
  Delete(":.c:s");
  Configure("", "'compatibility':'FULL'");
  Commit(SetMode(state, "s", Mode::kReadOnly, Force::kNo));
  std::string written = "\n";
  for (const StoreRecord& record : log) written += record.key + "\n" + record.value.value() + "\n";
  EXPECT_EQ(written, R"(
{"keytype":"CONTEXT","tenant":"default","context":".c","magic":0}
{"tenant":"default","context":".c"}
{"keytype":"SCHEMA","subject":":.c:s","version":1,"magic":1}
{"subject":":.c:s","version":1,"id":1,"schemaType":"AVRO","schema":"\"int\"","deleted":false}
{"keytype":"DELETE_SUBJECT","subject":":.c:s","magic":0}
{"subject":":.c:s","version":1}
{"keytype":"CONFIG","subject":null,"magic":0}
{"compatibilityLevel":"FULL"}
{"keytype":"MODE","subject":"s","magic":0}
{"subject":"s","mode":"READONLY"}
)");
}

TEST_F(StoreTest, TheGuidCoversReferencesAndMetadata) {
  const SchemaRequest request =
      Request("'int'",
              "'references':[{'name':'n','subject':'s','version':258}],"
              "'metadata':{'sensitive':['k'],'properties':{'k':'v'},'tags':{'p':['B','A']}}");
  const Uuid guid = GuidOf(request.content);
  // printf '"int"ns\0\0\1\2\1pABkvk' | md5sum
  EXPECT_EQ(GuidText(guid), "55c49348-913a-4a37-0ea6-3c3e0742b5e7");
  EXPECT_EQ(ParseGuid(GuidText(guid)), guid);
  EXPECT_FALSE(ParseGuid(GuidText(guid).substr(0, 35)));
}

TEST_F(StoreTest, AVersionWithAnOldKeyStaysDeletedAfterCompaction) {
  Append(OldRecord("a", 7, "{ 'type': 'int' }"));
  EXPECT_EQ(Add("a", "'int'"), 7);
  Delete("a", 1);
  Delete("a", 1, Deletion::kPermanent);
  CompactAndReload(log.size());
  EXPECT_EQ(state.version_count(), 0U);
}

TEST_F(StoreTest, AnotherRegistrysTopicMayHaveAnything) {
  EXPECT_FALSE(Append({"no JSON", "{}"}));
  EXPECT_FALSE(Append({SchemaKey("a", 1), "[]"}));
  EXPECT_FALSE(Append({SchemaKey("a", 1), R"({"id":20,"schema":{}})"}));
  EXPECT_TRUE(Append({R"({"keytype":"NOOP","magic":0})"}));
  EXPECT_TRUE(Append(OldRecord("broken", 1, "{")));
  EXPECT_FALSE(Append(OldRecord("same-id", 1, "'int'")));
  EXPECT_EQ(CodeOf(ParseEntry(state, GetById(state, 1, "").value())), 42201);
  EXPECT_EQ(Add("broken", "{"), 1);

  const std::string references = "'references':[{'name':'F','subject':'late','version':1}]";
  Append(OldRecord("early", 2, "['F']", references));
  EXPECT_EQ(CodeOf(ParseEntry(state, GetById(state, 2, "").value())), 42201);
  Append(OldRecord("late", 3, "{'type':'fixed','name':'F','size':1}", references));  // a cycle
  EXPECT_EQ(CodeOf(ParseEntry(state, GetById(state, 2, "").value())), 0);
  EXPECT_EQ(Delete("late"), 42206);

  Delete("broken");
  Append({R"({"keytype":"CLEAR_SUBJECT","subject":null,"magic":0})", "{}"});
  EXPECT_EQ(state.version_count(), 2U);
  EXPECT_EQ(Add("new", "'int'"), 21);
}

}  // namespace
}  // namespace gneiss::registry
