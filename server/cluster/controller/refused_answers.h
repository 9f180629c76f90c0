// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "server/cluster/controller/controller.h"
#include "server/cluster/controller/plan.h"

namespace gneiss::server {

// Replaces the response by one that refuses the whole request: at its top level if that has an
// error code, else in each element that the request names.
void RefuseCall(const ControllerCall& call, const Refusal& refusal);

template <class Response, class Request>
Response Refused(const Request& request, const Refusal& refusal) {
  Response response;
  RefuseCall(ControllerCall({}, request, response), refusal);
  return response;
}

}  // namespace gneiss::server
