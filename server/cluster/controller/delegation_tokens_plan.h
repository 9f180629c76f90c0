// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "protocol/base/clock.h"
#include "protocol/messages/create_delegation_token.h"
#include "protocol/messages/expire_delegation_token.h"
#include "protocol/messages/renew_delegation_token.h"
#include "server/base/principal.h"
#include "server/cluster/controller/plan.h"

namespace gneiss::server {

// Tokens to log in with (KIP-48). A new one takes those along that have expired.
// Threads: any.
Plan<protocol::CreateDelegationTokenResponse> PlanCreateDelegationToken(
    const MetadataImage& image, const DelegationTokenConfig& config, const Principal& requester,
    const protocol::CreateDelegationTokenRequest& request, TimestampMs now,
    std::int16_t metadata_version = kMetadataVersion);
Plan<protocol::RenewDelegationTokenResponse> PlanRenewDelegationToken(
    const MetadataImage& image, const DelegationTokenConfig& config, const Principal& requester,
    const protocol::RenewDelegationTokenRequest& request, TimestampMs now);
Plan<protocol::ExpireDelegationTokenResponse> PlanExpireDelegationToken(
    const MetadataImage& image, const DelegationTokenConfig& config, const Principal& requester,
    const protocol::ExpireDelegationTokenRequest& request, TimestampMs now);

// Removes the tokens that have expired, at most kRecordsPerRequestMax of them.
std::vector<MetadataRecord> PlanTokenExpiry(const MetadataImage& image, TimestampMs now);

}  // namespace gneiss::server
