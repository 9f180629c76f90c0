// SPDX-License-Identifier: Apache-2.0
// Optimized copies of Serve for Produce and Fetch. The handler table is in the cold library, and
// the linker prefers these to its copies.
#include "server/handlers/fetch.h"
#include "server/handlers/fetch_write_batches.h"
#include "server/handlers/produce.h"
#include "server/net/dispatch/handler_list.h"

namespace gneiss::server {

using ServeSignature = boost::asio::awaitable<Status>(RequestContext&, wire::Reader, wire::Writer&);

template ServeSignature Serve<FetchHandler>;
template ServeSignature Serve<FetchWriteBatchesHandler>;
template ServeSignature Serve<ProduceHandler>;

}  // namespace gneiss::server
