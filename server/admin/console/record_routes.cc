// SPDX-License-Identifier: Apache-2.0
#include "server/admin/console/record_routes.h"

#include "server/admin/console/json_api.h"
#include "server/admin/console/key_lookup.h"
#include "server/admin/console/record_produce.h"
#include "server/admin/console/record_read.h"
#include "server/admin/console/waiting_records.h"
#include "server/base/text.h"
#include "server/metadata/metadata_source.h"

namespace gneiss::server::console {
namespace {

// Authorizes first, so that the response does not reveal whether a forbidden topic exists.
HttpResponse RespondForTopic(const ConsoleRequest& request, AclOperation operation,
                             Result<boost::json::object> (*respond)(const ConsoleRequest&,
                                                                    const TopicImage&)) {
  const std::string& name = request.http.path_parameters.at("topic");
  const std::string detail = "topic " + Quotable(name);
  if (!request.access.MayTopic(operation, name)) {
    return JsonResponse(KafkaFailure(protocol::ErrorCode::kTopicAuthorizationFailed, detail));
  }
  const auto topic = request.broker.metadata().image()->FindTopic(name);
  if (topic == nullptr || topic->partitions.empty()) {
    return JsonResponse(KafkaFailure(protocol::ErrorCode::kUnknownTopicOrPartition, detail));
  }
  return JsonResponse(respond(request, *topic));
}

}  // namespace

void AddRecordRoutes(ConsoleRoutes& routes) {
  routes.Get("/topics/{topic}/records", [](const ConsoleRequest& request) {
    return RespondForTopic(request, AclOperation::kRead, ReadTopicRecords);
  });
  routes.Query("/topics/{topic}/records/search", [](const ConsoleRequest& request) {
    return RespondForTopic(request, AclOperation::kRead, ReadTopicRecords);
  });
  routes.Get("/topics/{topic}/keys/{key}", [](const ConsoleRequest& request) {
    return RespondForTopic(request, AclOperation::kRead, LookUpKey);
  });
  routes.Get("/topics/{topic}/timers", [](const ConsoleRequest& request) {
    return RespondForTopic(request, AclOperation::kRead, ReadTopicTimers);
  });
  routes.Get("/topics/{topic}/blocked", [](const ConsoleRequest& request) {
    return RespondForTopic(request, AclOperation::kRead, ReadBlockedKeys);
  });
  routes.Post("/topics/{topic}/records", ConsoleAction::kProduce,
              [](const ConsoleRequest& request) {
                return RespondForTopic(request, AclOperation::kWrite, ProduceTopicRecord);
              });
}

}  // namespace gneiss::server::console
