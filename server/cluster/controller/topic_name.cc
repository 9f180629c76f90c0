// SPDX-License-Identifier: Apache-2.0
#include "server/cluster/controller/topic_name.h"

#include <algorithm>
#include <string>

namespace gneiss::server {
namespace {

// Not std::isalnum: that depends on the locale.
bool IsLegalChar(char c) {
  return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9') || c == '.' ||
         c == '_' || c == '-';
}

char Unified(char c) { return c == '.' ? '_' : c; }

}  // namespace

Status CheckTopicName(std::string_view name) {
  // Kafka's words, which the tests of clients look for.
  const auto refuse = [](const std::string& why) {
    return Fail(Errc::kInvalidArgument, "Topic name is invalid: " + why);
  };
  if (name.empty()) return refuse("the empty string is not allowed");
  if (name == "." || name == "..") return refuse("'" + std::string(name) + "' is not allowed");
  if (name.size() > kTopicNameLengthMax) {  // Kafka repeats the name, which may be very long
    return refuse("its length of " + std::to_string(name.size()) +
                  " is longer than the max allowed length " + std::to_string(kTopicNameLengthMax));
  }
  if (!std::ranges::all_of(name, IsLegalChar)) {
    return refuse("'" + std::string(name) +
                  "' contains one or more characters other than ASCII alphanumerics, '.', '_' and "
                  "'-'");
  }
  return {};
}

bool HasCollisionChar(std::string_view name) {
  return name.find_first_of("._") != std::string_view::npos;
}

bool TopicNamesCollide(std::string_view a, std::string_view b) {
  return a.size() == b.size() &&
         std::ranges::equal(a, b, [](char x, char y) { return Unified(x) == Unified(y); });
}

std::size_t CollidingNameHash::operator()(std::string_view name) const {
  std::size_t hash = 0xcbf29ce484222325;  // FNV-1a
  for (const char c : name) hash = (hash ^ static_cast<unsigned char>(Unified(c))) * 0x100000001b3;
  return hash;
}

}  // namespace gneiss::server
