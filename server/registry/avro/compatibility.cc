// SPDX-License-Identifier: Apache-2.0
#include "server/registry/avro/compatibility.h"

#include <algorithm>
#include <utility>

#include "protocol/base/text.h"
#include "server/registry/schema/limits.h"

namespace gneiss::registry::avro {
namespace {

using Findings = std::vector<Incompatibility>;

bool IsPromotion(Kind reader, Kind writer) {
  if (reader == Kind::kString) return writer == Kind::kBytes;
  if (reader == Kind::kBytes) return writer == Kind::kString;
  return Kind::kInt <= writer && writer < reader && reader <= Kind::kDouble;
}

// A place in the reader's schema, as a list on the stack.
struct Location {
  Location Child(std::string name) const { return {this, std::move(name), field}; }

  std::string Describe() const {
    std::string path;
    for (const Location* at = this; at->parent != nullptr; at = at->parent)
      path.insert(0, "/" + at->token);
    const std::string subject = field == nullptr ? "The type" : "Field '" + field->name + "'";
    return subject + " at path '" + (path.empty() ? "/" : path) + "'";
  }

  const Location* parent = nullptr;
  std::string token;
  const Field* field = nullptr;  // the innermost one
};

class Checker {
 public:
  explicit Checker(const CompatibilityOptions& options)
      : in_reader_(" in the " + std::string(options.reader) + " schema"),
        in_writer_(" in the " + std::string(options.writer) + " schema") {}

  Findings Run(const Type& reader, const Type& writer) {
    Findings found;
    Check(reader, writer, {}, found);
    if (budget_.exceeded()) return {TooComplexToCompare()};
    if (found.size() > kIncompatibilitiesMax) found.resize(kIncompatibilitiesMax);
    return found;
  }

 private:
  bool Finished(const Findings& found) const {
    return budget_.exceeded() || found.size() >= kIncompatibilitiesMax;
  }

  void Report(Incompatibility finding, Findings& found) {
    budget_.Spend((finding.description.size() + finding.additional_info.size()) / 8);
    found.push_back(std::move(finding));
  }

  void ReportChange(std::string type, const Location& at, std::string_view what,
                    std::string_view reader, std::string_view writer, Findings& found) {
    const std::string change =
        std::string(reader) + in_reader_ + " and " + std::string(writer) + in_writer_;
    Report({std::move(type), at.Describe() + " has " + std::string(what) + " " + change, change},
           found);
  }

  bool NamesMatch(const Type& reader, const Type& writer) {
    if (SimpleName(reader.name) == SimpleName(writer.name)) return true;
    return budget_.Spend(reader.aliases.size()) &&
           std::ranges::count(reader.aliases, writer.name) != 0;
  }

  void Check(const Type& reader, const Type& writer, const Location& at, Findings& found) {
    const WorkBudget::Level level(budget_);
    if (Finished(found)) return;
    if (writer.kind != Kind::kUnion) return CheckBranch(reader, writer, at, found);
    for (std::size_t i = 0; i < writer.branches.size() && !Finished(found); ++i) {
      budget_.Spend();
      CheckBranch(reader, *writer.branches[i], at.Child(std::to_string(i)), found);
    }
  }

  // `writer` is not a union.
  void CheckBranch(const Type& reader, const Type& writer, const Location& at, Findings& found) {
    if (reader.kind == Kind::kUnion) {
      CheckUnion(reader, writer, at, found);
    } else if (reader.kind != writer.kind) {
      if (IsPromotion(reader.kind, writer.kind)) return;
      ReportChange("TYPE_MISMATCH", at, "the type", KindName(reader.kind), KindName(writer.kind),
                   found);
    } else if (reader.element != nullptr) {
      Check(*reader.element, *writer.element, at.Child(std::string(ElementKey(reader.kind))),
            found);
    } else if (IsNamed(reader.kind)) {
      CheckNamed(reader, writer, at, found);
    }
  }

  void CheckUnion(const Type& reader, const Type& writer, const Location& at, Findings& found) {
    Findings causes;
    for (const Type* branch : reader.branches) {
      if (!budget_.Spend() || IsPromotion(branch->kind, writer.kind)) return;
      if (branch->kind != writer.kind || !NamesMatch(*branch, writer)) continue;
      causes.clear();
      Check(*branch, writer, at, causes);
      if (causes.empty()) return;
    }
    // If a branch has the right name, what is wrong inside it says more.
    const std::string label(writer.label());
    Report({"MISSING_UNION_BRANCH",
            causes.empty()
                ? at.Describe() + " has no union branch" + in_reader_ + " for " + label + in_writer_
                : causes.front().description,
            "no union branch reads " + label},
           found);
  }

  // Each pair is compared once. While that is under way, it counts as compatible.
  void CheckNamed(const Type& reader, const Type& writer, const Location& at, Findings& found) {
    const auto [pair, is_new] = compared_.try_emplace({&reader, &writer});
    if (!is_new) {
      for (const Incompatibility& finding : pair->second) Report(finding, found);
      return;
    }
    budget_.Spend(8);  // for the entry's memory
    const std::size_t before = found.size();
    if (!NamesMatch(reader, writer)) {
      ReportChange("NAME_MISMATCH", at.Child("name"), "the type name", reader.name, writer.name,
                   found);
    }
    if (reader.size != writer.size) {
      ReportChange("FIXED_SIZE_MISMATCH", at.Child("size"), "the size", std::to_string(reader.size),
                   std::to_string(writer.size), found);
    }
    if (reader.kind == Kind::kEnum) CheckSymbols(reader, writer, at.Child("symbols"), found);
    for (std::size_t i = 0; i < reader.fields.size() && !Finished(found); ++i) {
      const Field& field = reader.fields[i];
      CheckField(field, writer, {&at, "fields/" + std::to_string(i), &field}, found);
    }
    for (std::size_t i = before; i < found.size(); ++i) Report(found[i], pair->second);
  }

  void CheckSymbols(const Type& reader, const Type& writer, const Location& at, Findings& found) {
    if (reader.default_symbol || !budget_.Spend(writer.symbols.size())) return;
    std::vector<std::string_view> missing;
    for (const auto& [symbol, position] : writer.positions) {
      if (missing.size() < kIncompatibilitiesMax && !reader.Find(symbol)) missing.push_back(symbol);
    }
    if (missing.empty()) return;
    const std::string list = "[" + Join(missing, ", ") + "]";
    Report(
        {"MISSING_ENUM_SYMBOLS",
         at.Describe() + " lacks the symbols " + list + " and an enum default" + in_reader_, list},
        found);
  }

  void CheckField(const Field& field, const Type& writer, const Location& at, Findings& found) {
    budget_.Spend(1 + field.aliases.size());
    std::optional<std::size_t> match = writer.Find(field.name);
    for (const std::string& alias : field.aliases) {
      const std::optional<std::size_t> other = writer.Find(alias);
      if (match && other) {
        return Report({"AMBIGUOUS_FIELD_ALIAS",
                       at.Describe() + " matches a field" + in_writer_ +
                           " more than once by its name and aliases",
                       alias},
                      found);
      }
      if (other) match = other;
    }
    if (match) {
      Check(*field.type, *writer.fields[*match].type, at.Child("type"), found);
    } else if (!field.default_value) {
      // An enum's own default does not help, but Java reports that case under another type.
      Report({field.type->default_symbol ? "TYPE_MISMATCH" : "READER_FIELD_MISSING_DEFAULT_VALUE",
              at.Describe() + " needs a default" + in_reader_ + ", because it does not exist" +
                  in_writer_,
              field.name},
             found);
    }
  }

  std::string in_reader_;
  std::string in_writer_;
  WorkBudget budget_;
  std::map<std::pair<const Type*, const Type*>, Findings> compared_;
};

}  // namespace

Findings FindIncompatibilities(const Type& reader, const Type& writer,
                               const CompatibilityOptions& options) {
  return Checker(options).Run(reader, writer);
}

}  // namespace gneiss::registry::avro
