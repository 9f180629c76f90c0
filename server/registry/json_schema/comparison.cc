// SPDX-License-Identifier: Apache-2.0
#include "server/registry/json_schema/comparison.h"

#include <algorithm>

#include "server/base/text.h"
#include "server/registry/json_schema/decimal.h"

namespace gneiss::registry::json_schema {
namespace {

constexpr std::size_t kStepsPerVerdict = 4;  // bounds their memory

bool HasSubschemas(const Node& node) {
  return node.combined() || node.kind == Kind::kObject || node.kind == Kind::kArray ||
         node.kind == Kind::kNot;
}

bool ListsValues(const Node& node) { return node.kind == Kind::kEnum || node.kind == Kind::kConst; }

}  // namespace

std::vector<Incompatibility> Comparison::Run(const Node& reader, const Node& writer) {
  Compare(reader, writer);
  if (budget_.exceeded()) reports_.push_back(TooComplexToCompare());
  return std::move(reports_);
}

bool Comparison::Compare(const Node& reader, const Node& writer) {
  const WorkBudget::Level level(budget_);
  if (budget_.exceeded()) return false;
  const std::size_t failures = failures_;
  if (HasSubschemas(FollowRef(reader)) || HasSubschemas(FollowRef(writer))) {
    CompareOnce(FollowRef(reader), FollowRef(writer));
  } else {
    CompareKinds(FollowRef(reader), FollowRef(writer));
  }
  return failures_ == failures;
}

bool Comparison::Reads(const Node& reader, const Node& writer) {
  const bool was_in_trial = std::exchange(in_trial_, true);
  const std::size_t failures = failures_;
  const bool reads = Compare(reader, writer);
  failures_ = failures;
  in_trial_ = was_in_trial;
  return reads;
}

void Comparison::CompareOnce(const Node& reader, const Node& writer) {
  Verdict& verdict = verdicts_[{&reader, &writer}];
  if (verdict == Verdict::kCompatible || verdict == Verdict::kAssumed) {
    verdict = Verdict::kAssumed;
    return;
  }
  if (verdict == Verdict::kReported || (verdict == Verdict::kIncompatible && in_trial_)) {
    ++failures_;
    return;
  }
  budget_.Spend(kStepsPerVerdict);
  const std::size_t failures = failures_;
  const std::size_t found_before = compatible_.size();
  verdict = Verdict::kCompatible;
  CompareKinds(reader, writer);
  if (failures_ == failures) {
    compatible_.push_back(&verdict);
    return;
  }
  // Verdicts that may rest on a wrong assumption are void.
  while (verdict == Verdict::kAssumed && compatible_.size() > found_before) {
    *compatible_.back() = Verdict::kUnknown;
    compatible_.pop_back();
  }
  verdict = in_trial_ ? Verdict::kIncompatible : Verdict::kReported;
}

void Comparison::CompareKinds(const Node& reader, const Node& writer) {
  if (reader.kind == Kind::kEmpty || writer.kind == Kind::kFalse) return;
  budget_.Spend(reader.members.size() + writer.members.size());
  if (reader.combined() && writer.combined()) return CompareCombined(reader, writer);
  if (reader.kind != writer.kind && !(ListsValues(reader) && ListsValues(writer))) {
    // Kafka Connect writes decimals as strings or numbers, and marks both as bytes.
    if ((reader.connect_bytes && writer.connect_bytes) || ReadsThroughMember(reader, writer))
      return;
    return Report({"TYPE_CHANGED"}, "has another type");
  }
  budget_.Spend(reader.steps + writer.steps);
  if (reader.kind == Kind::kObject) {
    CompareProperties(reader, writer);
    CompareDependencies(reader, writer);
  } else if (reader.kind == Kind::kArray) {
    CompareItems(reader, writer);
    CompareTuples(reader, writer);
  } else if (reader.kind == Kind::kNot && !Reads(*writer.inner, *reader.inner)) {
    const PathSegment segment(*this, "not");
    Report({"NOT_TYPE_EXTENDED"}, "excludes more values");
  }
  CompareAdditional(reader, writer);
  CompareUnevaluated(reader, writer);
  CompareBounds(reader, writer);
  ComparePatterns(reader, writer);
  CompareNumbers(reader, writer);
  CompareValues(reader, writer);
}

void Comparison::CompareBounds(const Node& reader, const Node& writer) {
  for (const auto& [bound, limit] : reader.bounds) {
    const PathSegment segment(*this, bound->keyword);
    const auto written = writer.bounds.find(bound);
    if (written == writer.bounds.end()) {
      Report({bound->error_prefix, "_ADDED"}, "adds a limit");
    } else if (bound->upper ? limit < written->second : limit > written->second) {
      Report({bound->error_prefix, bound->upper ? "_DECREASED" : "_INCREASED"}, "tightens a limit");
    }
  }
}

void Comparison::ComparePatterns(const Node& reader, const Node& writer) {
  if (!reader.pattern || reader.pattern == writer.pattern) return;
  const PathSegment segment(*this, "pattern");
  Report({writer.pattern ? "PATTERN_CHANGED" : "PATTERN_ADDED"}, "requires another pattern");
}

void Comparison::CompareNumbers(const Node& reader, const Node& writer) {
  if (reader.integer && !writer.integer) Report({"TYPE_NARROWED"}, "accepts only integers");
  if (!reader.multiple_of) return;
  const PathSegment segment(*this, "multipleOf");
  if (!writer.multiple_of) {
    Report({"MULTIPLE_OF_ADDED"}, "adds a divisor");
  } else if (!IsMultipleOf(*writer.multiple_of, *reader.multiple_of)) {
    const bool expanded = IsMultipleOf(*reader.multiple_of, *writer.multiple_of);
    Report({"MULTIPLE_OF_", expanded ? "EXPANDED" : "CHANGED"}, "requires another divisor");
  }
}

void Comparison::CompareValues(const Node& reader, const Node& writer) {
  if (std::ranges::includes(reader.values, writer.values)) return;
  const bool are_const = reader.kind == Kind::kConst && writer.kind == Kind::kConst;
  const PathSegment segment(*this, are_const ? "const" : "enum");
  const bool narrowed = std::ranges::includes(writer.values, reader.values);
  Report({"ENUM_ARRAY_", narrowed ? "NARROWED" : "CHANGED"}, "lacks a value");
}

void Comparison::Report(ErrorType type, std::string_view change) {
  ++failures_;
  if (in_trial_ || budget_.exceeded() || reports_.size() >= kIncompatibilitiesMax) return;
  reports_.push_back({.type = Join(type, ""),
                      .description = "Compared with the " + std::string(options_.writer) +
                                     " schema, the " + std::string(options_.reader) + " schema " +
                                     std::string(change) + " at path '#/" +
                                     Join(path_, "/", server::Quotable) + "'"});
}

// The lenient policy applies to objects only.
void Comparison::ReportIfStrict(const Node& container, ErrorType type, std::string_view change) {
  if (!options_.lenient || container.kind != Kind::kObject) Report(type, change);
}

}  // namespace gneiss::registry::json_schema
