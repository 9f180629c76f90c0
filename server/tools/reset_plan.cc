// SPDX-License-Identifier: Apache-2.0
#include "server/tools/reset_plan.h"

#include <algorithm>
#include <span>
#include <vector>

#include <re2/re2.h>

#include "protocol/base/text.h"
#include "server/base/text.h"
#include "server/tools/options.h"
#include "server/tools/text.h"

namespace gneiss::tools {
namespace {

// Empty if the quotes are unbalanced.
std::vector<std::string> CsvFields(std::string_view line) {
  static const RE2 pattern(R"re(\s*(?:"((?:[^"]|"")*)"\s*|([^",\s][^,]*|)),)re", RE2::Latin1);
  const std::string terminated = std::string(line) + (line.ends_with(',') ? "" : ",");
  std::vector<std::string> fields;
  for (re2::StringPiece rest(terminated); !rest.empty();) {
    std::string quoted;
    std::string plain;
    if (!RE2::Consume(&rest, pattern, &quoted, &plain)) return {};
    RE2::GlobalReplace(&quoted, R"("")", R"(")");
    fields.push_back(quoted + std::string(Trim(plain)));
  }
  return fields;
}

// False unless the fields are a topic, a partition and an offset.
bool AddToResetPlan(const std::string& group, std::span<const std::string> fields,
                    ResetPlan& plan) {
  if (fields.size() != 2 && fields.size() != 3) return false;
  bool is_incomplete = false;
  const auto number = [&](std::size_t index) -> std::string_view {
    const std::string_view text = index < fields.size() ? Trim(fields[index]) : "";
    if (!text.empty() && text != "null") return text;
    is_incomplete = true;
    return "0";
  };
  const std::optional<std::int32_t> partition = ParseInt(number(1));
  const std::optional<std::int64_t> offset = ParseLong(number(2));
  if (!partition || !offset) return false;
  if (is_incomplete) {
    Log(LogLevel::kWarn, "A missing number counts as 0 in " + server::Quotable(Join(fields, ",")),
        "org.apache.kafka.tools.GroupOffsetsResetter");
  }
  plan[group][{fields[0], *partition}] = *offset;
  return true;
}

}  // namespace

ResetPlan ReadResetPlan(std::string_view text, const std::optional<std::string>& single_group) {
  text = WithoutByteOrderMark(text);
  ResetPlan plan;
  for (const std::string_view line : Split(text, '\n')) {
    if (Trim(line).empty()) continue;
    const std::vector<std::string> fields = CsvFields(Trim(line));
    if (single_group && AddToResetPlan(*single_group, fields, plan)) continue;
    if (fields.empty() || !AddToResetPlan(fields[0], std::span(fields).subspan(1), plan)) {
      throw Failure("java.lang.RuntimeException", "Cannot read the line " + server::Quotable(line));
    }
  }
  return plan;
}

std::string CsvField(std::string_view text) {
  if (std::ranges::all_of(text, [](unsigned char c) { return c > ','; })) return std::string(text);
  return '"' + Join(Split(text, '"'), R"("")") + '"';
}

}  // namespace gneiss::tools
