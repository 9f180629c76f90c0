// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <functional>
#include <string>
#include <vector>

#include "server/registry/rest/call.h"
#include "server/registry/store/decisions.h"

namespace gneiss::registry {

// How a route uses the schemas topic.
enum class StoreUse {
  kReadKnown,   // what it finds does not change, so it catches up only after a miss
  kReadLatest,  // catches up first
  kWrite,
};

struct RestRoute {
  const char* method;
  const char* path;
  StoreUse use;
  // Does no I/O, and may run several times for one request.
  std::function<Outcome<Reply>(const Call&)> handler;
  // Required on the {subject} or {scope} of the path. Without one, any but DESCRIBE is required on
  // the cluster; the handler authorizes what it returns.
  AclOperation operation = AclOperation::kDescribe;
};

std::vector<RestRoute> SubjectRoutes();  // /subjects, /compatibility
std::vector<RestRoute> SchemaRoutes();   // /schemas
std::vector<RestRoute> ConfigRoutes();   // /config, /mode, /contexts
std::vector<RestRoute> ServerRoutes(std::function<std::string()> cluster_id);

template <class T, class ToJson>
Outcome<Reply> DecisionReply(Outcome<Decision<T>> decision, ToJson to_json) {
  if (!decision) return std::unexpected(decision.error());
  Outcome<Reply> reply = JsonReply(to_json(decision->answer));
  if (reply) reply->records = std::move(decision->records);
  return reply;
}

}  // namespace gneiss::registry
