// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <optional>
#include <vector>

#include "protocol/error_codes.h"
#include "protocol/messages/broker_registration.h"
#include "server/cluster/controller/features.h"
#include "server/config/broker_config.h"
#include "server/metadata/metadata_image.h"

// Each node reads its authorizer and its logins from its own file, so one wrong file would open the
// whole cluster. A broker therefore registers features, which are never finalized, that say what it
// enforces. Kafka's brokers register none of them, and are admitted.
namespace gneiss::server {

std::vector<Feature> ProtectionFeatures(const BrokerConfig& broker);

// kSecurityDisabled: the broker and the cluster disagree on having an authorizer. kPolicyViolation:
// the broker has a login, and this controller's listener is open.
protocol::ErrorCode CheckProtections(const MetadataImage& image, const BrokerConfig& controller,
                                     const protocol::BrokerRegistrationRequest& request);
// What the broker tells its operator after one of these; nothing for other codes.
std::optional<Error> ExplainProtectionRefusal(const BrokerConfig& broker, protocol::ErrorCode code);

// An unfenced broker that would not enforce a new ACL.
std::optional<BrokerId> FindBrokerThatSkipsAcls(const MetadataImage& image);

}  // namespace gneiss::server
