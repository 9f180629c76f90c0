// SPDX-License-Identifier: Apache-2.0
#include "server/tools/reset_plan.h"

#include <algorithm>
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

Failure WrongPlanLine(std::string_view line, const std::string& why) {
  return {"java.lang.RuntimeException",
          "Cannot read the line " + server::Quotable(line) + ": " + why + "."};
}

}  // namespace

ResetPlan ReadResetPlan(std::string_view text, const std::optional<std::string>& single_group) {
  text = WithoutByteOrderMark(text);
  ResetPlan plan;
  for (const std::string_view line : Split(text, '\n')) {
    if (Trim(line).empty()) continue;
    std::vector<std::string> fields = CsvFields(Trim(line));
    if (single_group && fields.size() == 3) fields.insert(fields.begin(), *single_group);
    if (fields.size() != 4 || fields[1].empty()) {
      throw WrongPlanLine(line, single_group ? "expected topic,partition,offset"
                                             : "expected group,topic,partition,offset");
    }
    const std::int32_t partition = ParseInt(Trim(fields[2])).value_or(-1);
    const std::int64_t offset = ParseLong(Trim(fields[3])).value_or(-1);
    if (partition < 0 || offset < 0)
      throw WrongPlanLine(line, "the partition and the offset must be numbers from 0 on");
    if (plan[fields[0]].try_emplace({fields[1], partition}, offset).first->second != offset)
      throw WrongPlanLine(line, "an earlier line has another offset for this partition");
  }
  return plan;
}

std::string CsvField(std::string_view text) {
  if (std::ranges::all_of(text, [](unsigned char c) { return c > ','; })) return std::string(text);
  return '"' + Join(Split(text, '"'), R"("")") + '"';
}

}  // namespace gneiss::tools
