// SPDX-License-Identifier: Apache-2.0
#include "server/registry/json_schema/alternatives.h"

#include <algorithm>

#include "server/registry/schema/limits.h"

namespace gneiss::registry::json_schema {
namespace {

// All schemas that may describe one value.
using Candidates = std::set<const Node*>;

void AddCandidate(const Node* schema, Candidates& candidates, WorkBudget& budget) {
  const WorkBudget::Level level(budget);
  if (schema == nullptr || budget.exceeded()) return;
  const Node& node = FollowRef(*schema);
  if (!candidates.insert(&node).second || !node.combined()) return;
  for (const Node* member : node.members) AddCandidate(member, candidates, budget);
}

bool NamesTypeOf(const Candidates& candidates, const Json& scalar) {
  const Kind unquoted = scalar.is_bool() ? Kind::kBoolean : Kind::kNumber;
  return std::ranges::any_of(candidates, [&](const Node* node) {
    return node->kind == (scalar.is_string() ? Kind::kString : unquoted) ||
           node->values.contains(WriteJson(scalar));
  });
}

void ChooseIn(const Candidates& candidates, Json& value, WorkBudget& budget) {
  if (candidates.empty() ||
      !budget.Spend(candidates.size() * (1 + value.items().size() + value.members().size())))
    return;
  if (const Json* other = value.alternative()) {
    if (!NamesTypeOf(candidates, value) && NamesTypeOf(candidates, *other)) value = Json(*other);
  }
  for (std::size_t i = 0; i < value.items().size(); ++i) {
    Candidates inner;
    for (const Node* node : candidates) {
      if (node->kind != Kind::kArray) continue;
      AddCandidate(i < node->members.size() ? node->members[i] : node->inner, inner, budget);
    }
    ChooseIn(inner, value.items()[i], budget);
  }
  for (JsonMember& member : value.members()) {
    Candidates inner;
    for (const Node* node : candidates) {
      if (const auto found = node->properties.find(member.key); found != node->properties.end()) {
        AddCandidate(found->second, inner, budget);
      } else if (node->kind == Kind::kObject && node->pattern_properties.empty()) {
        AddCandidate(node->additional, inner, budget);
      }
    }
    ChooseIn(inner, member.value, budget);
  }
}

}  // namespace

Json ChooseAlternatives(const Node& schema, Json value) {
  WorkBudget budget;
  Candidates candidates;
  AddCandidate(&schema, candidates, budget);
  ChooseIn(candidates, value, budget);
  return value;
}

}  // namespace gneiss::registry::json_schema
