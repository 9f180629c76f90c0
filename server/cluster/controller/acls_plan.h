// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "protocol/messages/create_acls.h"
#include "protocol/messages/delete_acls.h"
#include "protocol/messages/describe_acls.h"
#include "server/cluster/controller/plan.h"
#include "server/metadata/metadata_image.h"

namespace gneiss::server {

// The rules of who may do what. Each element of a request is for itself; what is there already is
// created without a word.
// Threads: any.
Plan<protocol::CreateAclsResponse> PlanCreateAcls(const MetadataImage& image,
                                                  const protocol::CreateAclsRequest& request,
                                                  std::int16_t metadata_version = kMetadataVersion);
Plan<protocol::DeleteAclsResponse> PlanDeleteAcls(const MetadataImage& image,
                                                  const protocol::DeleteAclsRequest& request);
protocol::DescribeAclsResponse DescribeAcls(const MetadataImage& image,
                                            const protocol::DescribeAclsRequest& request);

}  // namespace gneiss::server
