// SPDX-License-Identifier: Apache-2.0
#include "server/tools/java_pattern.h"

#include <memory>
#include <stdexcept>

#include <boost/regex.hpp>

#include "server/coordinator/group/protocol/topic_pattern.h"
#include "server/tools/failure.h"

namespace gneiss::tools {

// RE2 takes linear time, so it comes first. Boost adds lookaround, backreferences, possessive
// quantifiers and classes such as \p{Alpha}.
std::optional<JavaPattern> JavaPattern::Parse(const std::string& regex) {
  // Both would read the intersection of two classes as their union.
  if (regex.contains("&&")) return std::nullopt;
  if (Result<server::TopicPattern> linear = server::TopicPattern::Parse(regex)) {
    const auto shared = std::make_shared<server::TopicPattern>(std::move(*linear));
    return JavaPattern([shared](std::string_view name) { return shared->Matches(name); });
  }
  const boost::regex compiled(regex, boost::regex::no_except);
  if (compiled.status() != 0) return std::nullopt;
  return JavaPattern([compiled](std::string_view name) {
    try {
      return boost::regex_match(name.begin(), name.end(), compiled);
    } catch (const std::runtime_error&) {
      throw IllegalArgument("The regular expression " + compiled.str() + " is too complex.");
    }
  });
}

}  // namespace gneiss::tools
