// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "protocol/messages/alter_client_quotas.h"
#include "protocol/messages/describe_client_quotas.h"
#include "server/cluster/controller/plan.h"
#include "server/metadata/metadata_image.h"

namespace gneiss::server {

// Changes of client quotas: per entity all or nothing, the other entities go on. Quotas bind users,
// client ids, pairs of them, and addresses (KIP-546, KIP-612, KIP-599).
// Threads: any.
Plan<protocol::AlterClientQuotasResponse> PlanAlterClientQuotas(
    const MetadataImage& image, const protocol::AlterClientQuotasRequest& request);

// The quotas that match the request's filter.
// Threads: any.
protocol::DescribeClientQuotasResponse DescribeQuotas(
    const MetadataImage& image, const protocol::DescribeClientQuotasRequest& request);

}  // namespace gneiss::server
