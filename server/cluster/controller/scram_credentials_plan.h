// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "protocol/messages/alter_user_scram_credentials.h"
#include "protocol/messages/describe_user_scram_credentials.h"
#include "server/cluster/controller/plan.h"
#include "server/metadata/metadata_image.h"

namespace gneiss::server {

// Changes of users' SCRAM credentials (KIP-554): one per user and request, each for itself.
// Threads: any.
Plan<protocol::AlterUserScramCredentialsResponse> PlanAlterScramCredentials(
    const MetadataImage& image, const protocol::AlterUserScramCredentialsRequest& request,
    std::int16_t metadata_version = kMetadataVersion);

// Which users have credentials, never the credentials.
// Threads: any.
protocol::DescribeUserScramCredentialsResponse DescribeScramCredentials(
    const MetadataImage& image, const protocol::DescribeUserScramCredentialsRequest& request);

}  // namespace gneiss::server
