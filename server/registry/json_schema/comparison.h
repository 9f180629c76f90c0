// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <initializer_list>
#include <map>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "server/registry/json_schema/node.h"
#include "server/registry/json_schema/patterns.h"
#include "server/registry/schema/limits.h"
#include "server/registry/schema/schema.h"

namespace gneiss::registry::json_schema {

// One check of whether a reader's schema accepts what a writer's does, by the rules of Confluent's
// registry. Verdicts on pairs of nodes are remembered, so shared definitions are compared once.
// Threads: one at a time.
class Comparison {
 public:
  explicit Comparison(const CompatibilityOptions& options) : options_(options) {}

  std::vector<Incompatibility> Run(const Node& reader, const Node& writer);

 private:
  // Extends the path that reports name while it lives.
  class PathSegment {
   public:
    PathSegment(Comparison& comparison, std::string_view name) : path_(comparison.path_) {
      path_.push_back(name);
    }
    PathSegment(const PathSegment&) = delete;
    PathSegment& operator=(const PathSegment&) = delete;
    ~PathSegment() { path_.pop_back(); }

   private:
    std::vector<std::string_view>& path_;
  };

  // A pair that is being compared counts as compatible. kAssumed: other verdicts rest on that.
  enum class Verdict { kUnknown, kCompatible, kAssumed, kIncompatible, kReported };
  using ErrorType = std::initializer_list<std::string_view>;  // to be concatenated

  bool Compare(const Node& reader, const Node& writer);
  bool Reads(const Node& reader, const Node& writer);  // a trial: reports and counts nothing
  void CompareOnce(const Node& reader, const Node& writer);
  void CompareKinds(const Node& reader, const Node& writer);
  void CompareBounds(const Node& reader, const Node& writer);
  void ComparePatterns(const Node& reader, const Node& writer);
  void CompareNumbers(const Node& reader, const Node& writer);
  void CompareValues(const Node& reader, const Node& writer);
  void Report(ErrorType type, std::string_view change);
  void ReportIfStrict(const Node& container, ErrorType type, std::string_view change);

  // comparison_combined.cc
  bool ReadsThroughMember(const Node& reader, const Node& writer);
  void CompareCombined(const Node& reader, const Node& writer);
  void MatchMembers(const Node& reader, const Node& writer);

  // comparison_containers.cc. An element is a property, or a position of a tuple.
  void CompareProperties(const Node& reader, const Node& writer);
  void CompareAddedProperty(const Node& reader, const Node& writer, const std::string& name);
  void CompareDependencies(const Node& reader, const Node& writer);
  void CompareItems(const Node& reader, const Node& writer);
  void CompareTuples(const Node& reader, const Node& writer);
  void CompareRemovedElement(const Node& reader, const Node& element, const std::string& name);
  void CompareAddedElement(const Node& element, const Node& writer, const std::string& name);
  void CompareAdditional(const Node& reader, const Node& writer);
  void CompareUnevaluated(const Node& reader, const Node& writer);
  std::vector<const Node*> CoveringSchemas(const Node& container, const std::string& name);

  const CompatibilityOptions options_;
  WorkBudget budget_;
  PatternCache patterns_;
  std::map<std::pair<const Node*, const Node*>, Verdict> verdicts_;
  std::vector<Verdict*> compatible_;  // in the order found
  std::vector<std::string_view> path_;
  bool in_trial_ = false;
  std::size_t failures_ = 0;
  std::vector<Incompatibility> reports_;
};

}  // namespace gneiss::registry::json_schema
