// SPDX-License-Identifier: Apache-2.0
#include "server/seed/format/seed.h"

#include "server/base/text.h"

namespace gneiss::seed {

std::unexpected<Error> ErrorAt(std::string_view file, int line, std::string_view field,
                               std::string_view problem) {
  std::string text = std::string(file) + ":" + std::to_string(line) + ": ";
  if (!field.empty()) text += server::Quotable(field) + ": ";
  return Fail(Errc::kInvalidArgument, text + std::string(problem));
}

std::unexpected<Error> Source::Refuse(std::string_view field, std::string_view problem) const {
  for (const auto& [name, field_line] : field_lines) {
    if (name == field) return ErrorAt(*file, field_line, field, problem);
  }
  return ErrorAt(*file, line, field, problem);
}

}  // namespace gneiss::seed
