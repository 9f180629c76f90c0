// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstddef>
#include <functional>
#include <map>
#include <string_view>
#include <unordered_map>
#include <utility>

#include "server/metadata/acl.h"

namespace gneiss::server {

// AclPatterns keeps a value for each pattern of names that ACLs are about, so that those that match
// a name are found without a look at the others.
// Threads: as a container.
template <class Value>
class AclPatterns {
 public:
  Value& operator[](const AclResource& resource) {
    const auto [at, is_new] = values_.try_emplace(resource);
    if (is_new && HoldsForMany(resource)) ++lengths_[LengthOf(resource)];
    return at->second;
  }
  const Value* Find(const AclResource& resource) const {
    const auto at = values_.find(resource);
    return at == values_.end() ? nullptr : &at->second;
  }
  void Erase(const AclResource& resource) {
    if (values_.erase(resource) == 0 || !HoldsForMany(resource)) return;
    const auto length = lengths_.find(LengthOf(resource));
    if (--length->second == 0) lengths_.erase(length);
  }
  bool empty() const { return values_.empty(); }

  auto begin() const { return values_.begin(); }  // of pairs of AclResource and Value
  auto end() const { return values_.end(); }

  // Calls `visit` with the value of each pattern that matches the name, until it returns false.
  template <class Visit>
  void VisitMatching(AclResourceType type, std::string_view name, Visit visit) const {
    const auto goes_on = [&](AclPatternType pattern, std::string_view pattern_name) {
      const auto at = values_.find(Key{type, pattern, pattern_name});
      return at == values_.end() || visit(at->second);
    };
    if (!goes_on(AclPatternType::kLiteral, name)) return;
    for (auto length = lengths_.lower_bound({type, 0});
         length != lengths_.end() && length->first.first == type &&
         length->first.second <= name.size();
         ++length) {
      const std::size_t size = length->first.second;
      if (size > 0 ? !goes_on(AclPatternType::kPrefixed, name.substr(0, size))
                   : name != kEverything && !goes_on(AclPatternType::kLiteral, kEverything)) {
        return;
      }
    }
  }

 private:
  struct Key {
    AclResourceType type;
    AclPatternType pattern;
    std::string_view name;
    bool operator==(const Key&) const = default;
  };
  static Key KeyOf(const AclResource& resource) {
    return {resource.type, resource.pattern, resource.name};
  }
  static Key KeyOf(const Key& key) { return key; }
  struct Hash {
    using is_transparent = void;
    std::size_t operator()(const auto& resource) const {
      const Key key = KeyOf(resource);
      return std::hash<std::string_view>()(key.name) * 31 + static_cast<std::size_t>(key.type) * 8 +
             static_cast<std::size_t>(key.pattern);
    }
  };
  struct Equal {
    using is_transparent = void;
    bool operator()(const auto& a, const auto& b) const { return KeyOf(a) == KeyOf(b); }
  };

  using Length = std::pair<AclResourceType, std::size_t>;
  static bool HoldsForMany(const AclResource& resource) {
    return resource.pattern == AclPatternType::kPrefixed || resource.name == kEverything;
  }
  static Length LengthOf(const AclResource& resource) {
    return {resource.type,
            resource.pattern == AclPatternType::kPrefixed ? resource.name.size() : 0};
  }

  std::unordered_map<AclResource, Value, Hash, Equal> values_;
  // How many patterns are a prefix of so many bytes; 0 for the name that stands for all. A name is
  // looked up once for each length.
  std::map<Length, std::size_t> lengths_;
};

}  // namespace gneiss::server
