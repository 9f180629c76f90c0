// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string>

#include "server/coordinator/transaction/connection_fences.h"
#include "server/net/dispatch/request_context.h"

namespace gneiss::server {

// For the requests of a transaction before KIP-890, once they are authorized. True if this one may
// belong to an earlier transaction, and so has to get a retriable error without any effect.
// `group`: that of a TxnOffsetCommit.
bool MayBeLate(const RequestContext& ctx, ConnectionFences::Kind kind,
               const std::string& transactional_id, const ProducerIdentity& producer,
               const std::string& group = {});

}  // namespace gneiss::server
