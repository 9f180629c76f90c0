// SPDX-License-Identifier: Apache-2.0
// Optimized copies of Serve for the frequent APIs. The handler table is in the cold library, and
// the linker prefers these to its copies.
#include "server/handlers/add_offsets_to_txn.h"
#include "server/handlers/add_partitions_to_txn.h"
#include "server/handlers/end_txn.h"
#include "server/handlers/fetch.h"
#include "server/handlers/fetch_write_batches.h"
#include "server/handlers/heartbeat.h"
#include "server/handlers/list_offsets.h"
#include "server/handlers/metadata.h"
#include "server/handlers/offset_commit.h"
#include "server/handlers/produce.h"
#include "server/handlers/share_acknowledge.h"
#include "server/handlers/share_fetch.h"
#include "server/handlers/txn_offset_commit.h"
#include "server/net/dispatch/handler_list.h"

namespace gneiss::server {

using ServeFunction = boost::asio::awaitable<Status>(RequestContext&, wire::Reader, wire::Writer&);

template ServeFunction Serve<AddOffsetsToTxnHandler>;
template ServeFunction Serve<AddPartitionsToTxnHandler>;
template ServeFunction Serve<EndTxnHandler>;
template ServeFunction Serve<FetchHandler>;
template ServeFunction Serve<FetchWriteBatchesHandler>;
template ServeFunction Serve<HeartbeatHandler>;
template ServeFunction Serve<ListOffsetsHandler>;
template ServeFunction Serve<MetadataHandler>;
template ServeFunction Serve<OffsetCommitHandler>;
template ServeFunction Serve<ProduceHandler>;
template ServeFunction Serve<ShareAcknowledgeHandler>;
template ServeFunction Serve<ShareFetchHandler>;
template ServeFunction Serve<TxnOffsetCommitHandler>;

}  // namespace gneiss::server
