// SPDX-License-Identifier: Apache-2.0
#include <utility>

#include "server/base/version.h"
#include "server/registry/rest/routes.h"

namespace gneiss::registry {
namespace {

RestRoute ConstantRoute(const char* path, std::string body) {
  return {"GET", path, StoreUse::kReadKnown,
          [reply = Reply{.body = std::move(body)}](const Call&) { return reply; }};
}

Json ClusterIdJson(const std::string& cluster_id) {
  Json clusters = Json::Object();
  clusters.Set("kafka-cluster", Json::String(cluster_id))
      .Set("schema-registry-cluster", Json::String("schema-registry"));
  return Json::Object().Set(
      "scope", Json::Object().Set("path", Json::Array()).Set("clusters", std::move(clusters)));
}

}  // namespace

std::vector<RestRoute> ServerRoutes(std::function<std::string()> cluster_id) {
  Json version = Json::Object();
  version.Set("version", Json::String(server::kVersion)).Set("commitId", Json::String("unknown"));
  return {
      ConstantRoute("/", "{}"),
      ConstantRoute("/schemas/types", R"(["JSON","PROTOBUF","AVRO"])"),
      // Serializers ask for a topic's associations before they derive its subject.
      ConstantRoute("/associations/resources/{namespace}/{name}", "[]"),
      ConstantRoute("/v1/metadata/version", WriteJson(version)),
      {"GET", "/v1/metadata/id", StoreUse::kReadKnown,
       [id = std::move(cluster_id)](const Call&) { return JsonReply(ClusterIdJson(id())); }},
  };
}

}  // namespace gneiss::registry
