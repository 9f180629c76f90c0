// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string_view>

namespace gneiss::registry {

// Kafka's ACLs have no resource type for subjects, so those of a topic apply. This is its name: the
// subject without "-key" or "-value". A context stays part of it, so a prefixed ACL can cover one.
inline std::string_view AclTopicOf(std::string_view subject) {
  for (const std::string_view suffix : {"-key", "-value"}) {
    if (subject.size() > suffix.size() && subject.ends_with(suffix))
      return subject.substr(0, subject.size() - suffix.size());
  }
  return subject;
}

}  // namespace gneiss::registry
