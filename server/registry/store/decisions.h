// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstddef>
#include <cstdint>
#include <string_view>
#include <vector>

#include "server/registry/store/records.h"
#include "server/registry/store/state.h"

namespace gneiss::registry {

// The writes of the REST API. None changes the state: the answer holds once the records (maybe
// none) are committed, in order and directly after those that the state was built from. Any prefix
// of the records leaves a consistent state.
template <class T>
struct Decision {
  T answer;
  std::vector<StoreRecord> records{};
};

// The key and value of one record, so that it fits Kafka's default max.message.bytes.
inline constexpr std::size_t kStoreRecordBytesMax = 1'048'000;

enum class Deletion { kSoft, kPermanent };
enum class Force { kNo, kYes };

Outcome<Decision<EntryPtr>> Register(const State& state, std::string_view subject,
                                     const SchemaRequest& request);

// Both answer with the deleted versions.
Outcome<Decision<std::int32_t>> DeleteVersion(const State& state, std::string_view subject,
                                              std::int32_t version, Deletion deletion);
Outcome<Decision<std::vector<std::int32_t>>> DeleteSubject(const State& state,
                                                           std::string_view subject,
                                                           Deletion deletion);
// `context` is ".name". Answers whether it existed.
Outcome<Decision<bool>> DeleteContext(const State& state, std::string_view context);

// `request` is the body of PUT /config, and the answer is the response's.
Outcome<Decision<Json>> UpdateConfig(const State& state, std::string_view scope,
                                     const Json& request);
Outcome<Decision<Mode>> SetMode(const State& state, std::string_view scope, Mode mode, Force force);
// Both answer with what was there.
Outcome<Decision<Json>> DeleteConfig(const State& state, std::string_view scope);
Outcome<Decision<Mode>> DeleteMode(const State& state, std::string_view scope);

}  // namespace gneiss::registry
