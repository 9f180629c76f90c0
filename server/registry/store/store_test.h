// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <algorithm>
#include <map>
#include <string>
#include <vector>

#include <gtest/gtest.h>

#include "server/registry/store/decisions.h"
#include "server/registry/store/queries.h"

namespace gneiss::registry {

// Tests write JSON with single quotes.
inline std::string Quoted(std::string text) {
  std::ranges::replace(text, '\'', '"');
  return text;
}

inline Json JsonOf(const std::string& text) { return ParseJson(Quoted(text)).value(); }

inline SchemaRequest Request(const std::string& schema, const std::string& members = "") {
  return ReadSchemaRequest(JsonOf("{" + members + "}").Set("schema", Json::String(Quoted(schema))))
      .value();
}

template <class T>
int CodeOf(const Outcome<T>& outcome) {
  return outcome ? 0 : static_cast<int>(outcome.error().code);
}

// A state and the topic that it was built from. Writes return the error code, or 0.
struct TestStore {
  bool Append(const StoreRecord& record) {
    log.push_back(record);
    return !state.Apply(record.key, record.value, 0).is_skipped;
  }

  template <class T>
  int Commit(const Outcome<Decision<T>>& decision) {
    if (!decision) return CodeOf(decision);
    for (const StoreRecord& record : decision->records) EXPECT_TRUE(Append(record)) << record.key;
    return 0;
  }

  // The id, or the error code.
  int Add(const std::string& subject, const std::string& schema, const std::string& members = "") {
    const auto decision = Register(state, subject, Request(schema, members));
    const int code = Commit(decision);
    return decision ? decision->answer->id : code;
  }

  int Configure(const std::string& scope, const std::string& members) {
    return Commit(UpdateConfig(state, scope, JsonOf("{" + members + "}")));
  }
  int Delete(const std::string& subject, Deletion deletion = Deletion::kSoft) {
    return Commit(DeleteSubject(state, subject, deletion));
  }
  int Delete(const std::string& subject, int version, Deletion deletion = Deletion::kSoft) {
    return Commit(DeleteVersion(state, subject, version, deletion));
  }

  // Compacts the first `count` records, drops their tombstones, and loads the topic again.
  void CompactAndReload(std::size_t count) {
    std::vector<StoreRecord> old;
    old.swap(log);
    std::map<std::string, std::size_t> last;
    for (std::size_t i = 0; i < count; ++i) last[old[i].key] = i;
    state = State();
    for (std::size_t i = 0; i < old.size(); ++i) {
      if (i >= count || (last[old[i].key] == i && old[i].value)) Append(old[i]);
    }
  }

  // As "version=id ", with a "-" before soft-deleted ones.
  std::string Versions(const std::string& subject) const {
    std::string text;
    for (const auto& [version, entry] : state.VersionsOf(subject)) {
      text += std::to_string(entry->deleted ? -version : version) + "=" +
              std::to_string(entry->id) + " ";
    }
    return text;
  }

  State state;
  std::vector<StoreRecord> log;
};

class StoreTest : public ::testing::Test, public TestStore {};

}  // namespace gneiss::registry
