// SPDX-License-Identifier: Apache-2.0
//
// What ACLs cost: the checks of a request for a thousand topics, whether anything at all may be
// written, and one more ACL. The argument is how many ACLs there are, of as many users and topics,
// every eighth by a prefix; or of as many users, all for the same topics.
#include <benchmark/benchmark.h>

#include <cstdint>
#include <string>
#include <utility>
#include <vector>

#include "server/security/authorizer/access_rules.h"

namespace gneiss::server {
namespace {

constexpr int kTopics = 1000;
constexpr int kPrefixEvery = 8;

std::string TopicNamed(std::int64_t number) { return "team.orders." + std::to_string(number); }

AclRule RuleFor(const std::string& user) {
  return {.principal = "User:" + user,
          .host = "*",
          .operation = AclOperation::kWrite,
          .permission = AclPermission::kAllow};
}

// "alice" may write to all of the thousand topics by one ACL; the rest is about others.
AclTable NewTable(std::int64_t size) {
  AclTable acls;
  for (std::int64_t i = 1; i < size; ++i) {
    const bool is_prefix = i % kPrefixEvery == 0;
    acls.Add(Uuid::Random(),
             {.type = AclResourceType::kTopic,
              .pattern = is_prefix ? AclPatternType::kPrefixed : AclPatternType::kLiteral,
              .name = TopicNamed(i)},
             RuleFor("user-" + std::to_string(i)));
  }
  acls.Add(Uuid::Random(),
           {.type = AclResourceType::kTopic, .pattern = AclPatternType::kPrefixed, .name = "team."},
           RuleFor("alice"));
  return acls;
}

const AuthorizerConfig& Config() {
  static const AuthorizerConfig config{.enabled = true, .super_users = {}};
  return config;
}
const Asker& Alice() {
  static const Asker alice{.principal = "User:alice", .host = "10.1.2.3"};
  return alice;
}

// All of them are allowed.
void AskForAThousandTopics(benchmark::State& state, const AclTable& acls) {
  std::vector<std::string> topics;
  for (int i = 0; i < kTopics; ++i) topics.push_back(TopicNamed(i));
  for (auto _ : state) {
    const AccessRules rules(Config(), &acls, Alice());
    bool may = true;
    for (const std::string& topic : topics) {
      may &= rules.May(AclOperation::kWrite, AclResourceType::kTopic, topic);
    }
    if (!may) state.SkipWithError("a topic is refused");
  }
  state.SetItemsProcessed(state.iterations() * kTopics);
}

void BM_RequestForAThousandTopics(benchmark::State& state) {
  AskForAThousandTopics(state, NewTable(state.range(0)));
}
BENCHMARK(BM_RequestForAThousandTopics)
    ->Arg(1)
    ->Arg(100)
    ->Arg(10'000)
    ->Unit(benchmark::kMicrosecond);

void BM_RequestForAThousandTopicsOfAll(benchmark::State& state) {
  AclTable acls;
  const AclResource every{
      .type = AclResourceType::kTopic, .pattern = AclPatternType::kLiteral, .name = "*"};
  for (std::int64_t i = 1; i < state.range(0); ++i) {
    acls.Add(Uuid::Random(), every, RuleFor("user-" + std::to_string(i)));
  }
  acls.Add(Uuid::Random(), every, RuleFor("alice"));
  AskForAThousandTopics(state, acls);
}
BENCHMARK(BM_RequestForAThousandTopicsOfAll)->Arg(1)->Arg(10'000)->Unit(benchmark::kMicrosecond);

void BM_AnyTopic(benchmark::State& state) {
  const AclTable acls = NewTable(state.range(0));
  for (auto _ : state) {
    const AccessRules rules(Config(), &acls, Alice());
    benchmark::DoNotOptimize(rules.MayWithAny(AclOperation::kWrite, AclResourceType::kTopic));
  }
}
BENCHMARK(BM_AnyTopic)->Arg(1)->Arg(100)->Arg(10'000)->Unit(benchmark::kMicrosecond);

// A change of the metadata copies what it touches, for others still read the table before.
void BM_OneMoreAcl(benchmark::State& state) {
  const AclTable acls = NewTable(state.range(0));
  for (auto _ : state) {
    AclTable next = acls;
    next.Add(Uuid::Random(),
             {.type = AclResourceType::kTopic, .pattern = AclPatternType::kLiteral, .name = "new"},
             RuleFor("bob"));
    benchmark::DoNotOptimize(next.size());
  }
}
BENCHMARK(BM_OneMoreAcl)->Arg(1)->Arg(100)->Arg(10'000)->Unit(benchmark::kMicrosecond);

}  // namespace
}  // namespace gneiss::server
