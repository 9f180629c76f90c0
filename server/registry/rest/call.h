// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "server/net/http/http_message.h"
#include "server/registry/store/queries.h"
#include "server/registry/store/records.h"
#include "server/security/authorizer/access.h"

namespace gneiss::registry {

using server::AclOperation;

// What a request says, parsed once and before the state is locked.
struct Arguments {
  std::optional<std::int32_t> version{};  // of the path
  std::int32_t offset = 0;
  std::int32_t limit = 0;  // none unless positive
  Json body{};             // an object for POST and PUT
};
Outcome<Arguments> ParseArguments(const server::HttpRequest& request);

struct Reply {
  std::string body;
  std::vector<StoreRecord> records{};  // to be committed before the body is sent
  int status = 200;
};

// One attempt to serve a request from one state. Threads: one at a time.
struct Call {
  const server::HttpRequest& request;
  const Arguments& arguments;
  const server::Access& access;
  const State& state;
  std::string subject{};  // of the path, resolved and authorized; for config and mode the scope

  std::string_view Parameter(const std::string& name, std::string_view absent = "") const;
  std::vector<std::string> Parameters(const std::string& name) const;
  bool Flag(const std::string& name) const;
  Deleted deleted() const { return Flag("deleted") ? Deleted::kInclude : Deleted::kExclude; }
  Deleted deleted_in_list() const { return Flag("deletedOnly") ? Deleted::kOnly : deleted(); }

  // A denial by these three is logged and counted.
  Outcome<void> Authorize(AclOperation operation, std::string_view name) const;
  Outcome<void> AuthorizeOnCluster(AclOperation operation) const;
  // DESCRIBE on all that a schema of `parent` refers to, directly or not.
  Outcome<void> AuthorizeReferences(std::string_view parent, const SchemaContent& content) const;
  bool MaySee(std::string_view name) const;  // to filter a list

  // The part of `items` that offset and limit select, as a JSON array.
  template <class Items, class ToJson>
  Reply Page(const Items& items, ToJson to_json) const {
    std::string body = "[";
    std::int64_t index = -std::int64_t{arguments.offset};
    for (const auto& item : items) {
      if (index++ < 0) continue;
      if (index > 1) body += ',';
      AppendJson(to_json(item), body);
      if (index == arguments.limit) break;
    }
    return {.body = std::move(body) + "]"};
  }

  // The entry as JSON, with its text in the requested format, if the caller may see it.
  Outcome<Json> Show(const Outcome<EntryPtr>& entry) const;
};

Json EntryJson(const Entry& entry);
void EraseMember(Json& object, std::string_view key);
Outcome<Reply> JsonReply(const Outcome<Json>& json);
Outcome<Reply> SchemaTextReply(const Outcome<Json>& entry);

}  // namespace gneiss::registry
