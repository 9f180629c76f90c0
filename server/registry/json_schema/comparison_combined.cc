// SPDX-License-Identifier: Apache-2.0
// allOf, anyOf and oneOf.

#include <algorithm>
#include <functional>
#include <optional>

#include "server/registry/json_schema/comparison.h"

namespace gneiss::registry::json_schema {
namespace {

// A maximum bipartite matching by augmenting paths. Edges are asked for only when needed: members
// that kept their order cost one question each.
class Matching {
 public:
  using HasEdge = std::function<bool(std::size_t left, std::size_t right)>;

  Matching(std::size_t right_count, HasEdge has_edge, WorkBudget& budget)
      : partners_(right_count),
        visitors_(right_count),
        has_edge_(std::move(has_edge)),
        budget_(budget) {}

  bool Add(std::size_t left) { return Augment(left, left); }
  bool IsTaken(std::size_t right) const { return partners_[right].has_value(); }

 private:
  bool Augment(std::size_t left, std::size_t origin) {
    const WorkBudget::Level level(budget_);
    for (std::size_t tried = 0; tried < partners_.size() && budget_.Spend(); ++tried) {
      const std::size_t right = next_++ % partners_.size();
      if (IsTaken(right) || !has_edge_(left, right)) continue;
      partners_[right] = left;
      return true;
    }
    for (std::size_t right = 0; right < partners_.size() && budget_.Spend(); ++right) {
      if (!IsTaken(right) || visitors_[right] == origin || !has_edge_(left, right)) continue;
      visitors_[right] = origin;
      if (!Augment(*partners_[right], origin)) continue;
      partners_[right] = left;
      return true;
    }
    return false;
  }

  std::vector<std::optional<std::size_t>> partners_;
  std::vector<std::optional<std::size_t>> visitors_;
  std::size_t next_ = 0;
  HasEdge has_edge_;
  WorkBudget& budget_;
};

std::string_view CombinerName(Kind kind) {
  if (kind == Kind::kAllOf) return "allOf";
  return kind == Kind::kAnyOf ? "anyOf" : "oneOf";
}

// With one member, a combined schema is both.
bool IsChoice(const Node& node) {
  return node.combined() && (node.kind != Kind::kAllOf || node.single);
}
bool IsConjunction(const Node& node) {
  return node.combined() && (node.kind == Kind::kAllOf || node.single);
}

bool CombinersAgree(const Node& reader, const Node& writer) {
  return reader.kind == writer.kind || reader.kind == Kind::kAnyOf ||
         (writer.single && IsChoice(reader)) || (reader.single && IsConjunction(writer));
}

}  // namespace

bool Comparison::ReadsThroughMember(const Node& reader, const Node& writer) {
  if (IsChoice(reader)) {
    return std::ranges::any_of(reader.members,
                               [&](const Node* one) { return Reads(*one, writer); });
  }
  return IsConjunction(writer) &&
         std::ranges::any_of(writer.members, [&](const Node* one) { return Reads(reader, *one); });
}

void Comparison::CompareCombined(const Node& reader, const Node& writer) {
  if (!CombinersAgree(reader, writer)) {
    return Report({"COMBINED_TYPE_CHANGED"}, "combines its subschemas in another way");
  }
  if (reader.kind == Kind::kAllOf && reader.members.size() > writer.members.size()) {
    Report({"PRODUCT_TYPE_EXTENDED"}, "has more conditions");
  }
  if (writer.kind != Kind::kAllOf && reader.members.size() < writer.members.size()) {
    Report({"SUM_TYPE_NARROWED"}, "has fewer alternatives");
  }
  MatchMembers(reader, writer);
}

void Comparison::MatchMembers(const Node& reader, const Node& writer) {
  const auto reads = [&](std::size_t written, std::size_t read) {
    return Reads(*reader.members[read], *writer.members[written]);
  };
  Matching matching(reader.members.size(), reads, budget_);
  std::vector<std::size_t> unmatched;
  for (std::size_t i = 0; i < writer.members.size(); ++i) {
    if (!matching.Add(i)) unmatched.push_back(i);
  }
  if (unmatched.empty() || writer.members.size() - unmatched.size() == reader.members.size())
    return;
  Report({"COMBINED_TYPE_SUBSCHEMAS_CHANGED"}, "has an incompatible subschema");
  if (in_trial_) return;

  // To name the field, the first member without a partner is compared with its likely successor.
  const Node& written = FollowRef(*writer.members[unmatched[0]]);
  const std::string position =
      std::string(CombinerName(writer.kind)) + "/" + std::to_string(unmatched[0]);
  std::optional<PathSegment> segment;
  if (!writer.implicit) segment.emplace(*this, position);
  for (std::size_t i = 0; i < reader.members.size(); ++i) {
    if (matching.IsTaken(i) || FollowRef(*reader.members[i]).kind != written.kind) continue;
    Compare(*reader.members[i], written);
    return;
  }
}

}  // namespace gneiss::registry::json_schema
