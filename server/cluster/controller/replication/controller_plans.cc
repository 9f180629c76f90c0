// SPDX-License-Identifier: Apache-2.0
#include "server/cluster/controller/replication/controller_plans.h"

#include <string>
#include <utility>

#include "server/cluster/controller/features.h"
#include "server/cluster/controller/registration.h"
#include "server/cluster/controller/replication/node_registration.h"
#include "server/cluster/controller/replication/partition_planner.h"
#include "server/cluster/controller/update_features_plan.h"

namespace gneiss::server {

std::vector<MetadataRecord> PlanActivation(const MetadataImage& image, const BrokerConfig& config) {
  if (image.FeatureLevel(kMetadataVersionFeature) == 0) {
    return BootstrapRecords(config,
                            config.controller.value_or(ControllerConfig()).bootstrap_features);
  }
  std::vector<MetadataRecord> records;
  if (image.FeatureLevel(kEligibleLeaderReplicasFeature) > 0) {
    records = EligibleLeaderConfigs(image, config);
  }
  PartitionPlanner planner(image, config, records);
  planner.ChangeAll(IsLeaderless,
                    [](PartitionChange& change) { change.election = ElectionKind::kOnline; });
  return records;
}

std::vector<protocol::ControllerRegistrationRequest::Feature> ControllerFeatures() {
  std::vector<protocol::ControllerRegistrationRequest::Feature> features;
  for (const Feature& feature : QuorumFeatures()) {
    features.push_back({std::string(feature.name), feature.min, feature.max});
  }
  features.push_back({std::string(kUncleanRecoveryFeature), 0, 1});
  features.push_back({std::string(kEventsFeature), 0, kAutoCreatedLevel});
  return features;
}

Plan<protocol::ControllerRegistrationResponse> PlanControllerRegistration(
    const MetadataImage& image, const protocol::ControllerRegistrationRequest& request) {
  Plan<protocol::ControllerRegistrationResponse> plan;
  if (image.metadata_version() < kControllerRegistrationSince) {
    Refuse(plan.response,
           NeedsMetadataVersion("Registering a controller", kControllerRegistrationSince));
  } else if (request.controller_id < 0 || !HasValidListeners(request)) {
    Refuse(plan.response,
           {ErrorCode::kInvalidRegistration, "The controller id or a listener is invalid."});
  } else {
    auto record = NodeRegistrationRecord<protocol::RegisterControllerRecord>(request);
    record.controller_id = request.controller_id;
    plan.records.emplace_back(std::move(record));
  }
  return plan;
}

Plan<protocol::UnregisterControllerResponse> PlanUnregisterController(
    const MetadataImage& image, const PlanContext& context,
    const protocol::UnregisterControllerRequest& request) {
  Plan<protocol::UnregisterControllerResponse> plan;
  const BrokerId id(request.controller_id);
  if (id == context.config.node_id) {
    Refuse(plan.response,
           {ErrorCode::kInvalidRequest, "The active controller cannot be unregistered."});
  } else if (image.metadata_version() < kControllerUnregistrationSince) {
    Refuse(plan.response,
           NeedsMetadataVersion("Unregistering a controller", kControllerUnregistrationSince));
  } else if (!image.controllers().contains(id)) {
    Refuse(plan.response, {ErrorCode::kControllerIdNotRegistered,
                           "There is no controller " + std::to_string(id.value()) + "."});
  } else {
    protocol::UnregisterControllerRecord record;
    record.controller_id = request.controller_id;
    plan.records.emplace_back(record);
  }
  return plan;
}

}  // namespace gneiss::server
