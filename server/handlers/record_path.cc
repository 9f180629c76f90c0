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

using ServeSignature = boost::asio::awaitable<Status>(RequestContext&, wire::Reader, wire::Writer&);

template ServeSignature Serve<AddOffsetsToTxnHandler>;
template ServeSignature Serve<AddPartitionsToTxnHandler>;
template ServeSignature Serve<EndTxnHandler>;
template ServeSignature Serve<FetchHandler>;
template ServeSignature Serve<FetchWriteBatchesHandler>;
template ServeSignature Serve<HeartbeatHandler>;
template ServeSignature Serve<ListOffsetsHandler>;
template ServeSignature Serve<MetadataHandler>;
template ServeSignature Serve<OffsetCommitHandler>;
template ServeSignature Serve<ProduceHandler>;
template ServeSignature Serve<ShareAcknowledgeHandler>;
template ServeSignature Serve<ShareFetchHandler>;
template ServeSignature Serve<TxnOffsetCommitHandler>;

}  // namespace gneiss::server
