// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <map>
#include <string>
#include <string_view>

#include "server/registry/schema/json.h"
#include "server/registry/schema/limits.h"

namespace gneiss::registry::json_schema {

// Finds the target of a $ref in a schema and its references; nothing is fetched. Borrows them.
// Threads: one at a time.
class RefResolver {
 public:
  RefResolver(const Json& root, std::string_view id_keyword, WorkBudget& budget);

  void AddReference(const std::string& name, const Json& document);
  // `ref` is the value of a $ref in one of the documents. Null if it has no target.
  const Json* Resolve(const Json& ref);

 private:
  // A document, or a subschema with an id.
  struct Resource {
    std::string_view uri;
    const Json* root = nullptr;
    const Json* document = nullptr;
  };

  std::string Absolute(std::string_view base, std::string_view uri);
  Resource AddResource(std::string uri, const Json& root, const Json& document);
  Resource AddIdentifiers(const Json& schema, Resource enclosing);
  void Index(const Json& value, Resource enclosing);
  const Json* FindResource(std::string_view uri, Resource enclosing);
  const Json* FindFragment(const Json& root, std::string_view fragment);
  const Json* FollowPointer(const Json& root, std::string_view pointer);
  const Json* Child(const Json& parent, std::string_view key);

  using ValuesByName = std::map<std::string_view, const Json*>;

  std::string_view id_keyword_;
  WorkBudget& budget_;
  std::string_view root_uri_;
  std::map<std::string, const Json*> resources_;
  ValuesByName references_;
  std::map<const Json*, Resource> resource_of_ref_;
  std::map<const Json*, ValuesByName> anchors_;  // by the root of their resource
  std::map<const Json*, ValuesByName> members_;  // of the objects that pointers have passed
};

}  // namespace gneiss::registry::json_schema
