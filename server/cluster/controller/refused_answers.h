// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "server/cluster/controller/controller.h"
#include "server/cluster/controller/plan.h"

namespace gneiss::server {

// The answers to requests that the controller has not answered, where they have a place for an
// error in every element alone: the refusal stands in each that the request names.
protocol::AlterClientQuotasResponse Refused(const protocol::AlterClientQuotasRequest& request,
                                            const Refusal& refusal);
protocol::AlterConfigsResponse Refused(const protocol::AlterConfigsRequest& request,
                                       const Refusal& refusal);
protocol::AlterUserScramCredentialsResponse Refused(
    const protocol::AlterUserScramCredentialsRequest& request, const Refusal& refusal);
protocol::CreateAclsResponse Refused(const protocol::CreateAclsRequest& request,
                                     const Refusal& refusal);
protocol::CreatePartitionsResponse Refused(const protocol::CreatePartitionsRequest& request,
                                           const Refusal& refusal);
protocol::CreateTopicsResponse Refused(const protocol::CreateTopicsRequest& request,
                                       const Refusal& refusal);
protocol::DeleteAclsResponse Refused(const protocol::DeleteAclsRequest& request,
                                     const Refusal& refusal);
protocol::DeleteTopicsResponse Refused(const protocol::DeleteTopicsRequest& request,
                                       const Refusal& refusal);
protocol::IncrementalAlterConfigsResponse Refused(
    const protocol::IncrementalAlterConfigsRequest& request, const Refusal& refusal);

// The same for every request: in the answer as a whole where that has a place for it.
template <class Response, class Request>
Response RefusedAnswer(const Request& request, const Refusal& refusal) {
  if constexpr (requires(Response answer) { answer.error_code; }) {
    Response response;
    response.error_code = ToWire(refusal.code);
    if constexpr (requires { response.error_message; }) response.error_message = refusal.message;
    return response;
  } else {
    return Refused(request, refusal);
  }
}

}  // namespace gneiss::server
