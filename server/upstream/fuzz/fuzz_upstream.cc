// SPDX-License-Identifier: Apache-2.0
#include <glog/logging.h>
#include "protocol/base/big_endian.h"
#include "protocol/base/crc32c.h"
#include "server/net/client/calls/fetch.h"
#include "server/net/client/calls/list_offsets.h"
#include "server/net/client/calls/metadata.h"
#include "server/net/client/calls/offset_fetch.h"
#include "server/net/client/calls/produce.h"
#include "server/net/client/channel.h"
#include "server/net/client/metadata_cache.h"
#include "server/upstream/client/problem_log.h"
#include "server/upstream/client/upstream_brokers.h"
#include "server/upstream/forward/arrival_check.h"
#include "server/upstream/mirror/mirror_state.h"
#include "server/upstream/proxy/upstream_positions.h"

namespace gneiss::server {

namespace {

// So that mutations of the first batch get past its checksum.
SharedBytes WithValidCrc(const SharedBytes& fetched) {
  std::string bytes(fetched.text());
  if (const auto batch = records::RecordBatchView::Parse(fetched.view())) {
    StoreBigEndian(bytes.data() + records::kCrcStart - sizeof(std::uint32_t),
                   Crc32c(batch->bytes().subspan(records::kCrcStart)));
  }
  return SharedBytes::Own(std::move(bytes));
}

void UseFetched(const client::Fetch::Fetched& fetched) {
  const SharedBytes bytes = WithValidCrc(client::BatchesOf(fetched).bytes);
  const Offset high_watermark(fetched.high_watermark);
  const ForwardCursor cursor{
      .producer_id = ProducerId(7), .sequence = 1, .pending = {Offset(3), 3}, .floor = Offset(0)};
  CHECK_LE(SearchFetched(cursor, bytes.view(), high_watermark).records, cursor.pending.records);

  const auto batches = SplitUpstreamBatches(bytes);
  if (!batches || batches->empty()) return;
  const MirrorBatch& first = batches->front();
  static_cast<void>(IsSameBeforeCompaction(first, batches->back()));
  const MirrorState::Log log{Offset(0), first.header.next_offset(), first};
  Offset end = log.end;
  for (const SharedBytes& appended : MirrorState().OnFetched(
           log, {Offset(fetched.log_start_offset), high_watermark, *batches}, 0)) {
    const auto header = records::BatchHeader::Parse(appended.view()).value();
    CHECK_GE(header.base_offset, end);
    end = header.next_offset();
  }
}

void UseMetadata(const protocol::MetadataResponse& response) {
  const HostPort source{"bootstrap", 1};
  UpstreamBrokers brokers({source}, "local");
  const bool is_updated = brokers.Update(source, response).has_value();
  CHECK_NE(is_updated, brokers.ids().empty());
  for (const client::TopicPtr& topic : client::ReadTopics(response)) {
    CHECK_NE(topic->leaders.empty(), topic->error == protocol::ErrorCode::kNone);
  }
}

// The input is a version in one byte and the body of a response, which every call receives.
void FuzzUpstream(std::uint8_t version, const SharedBytes& body) {
  client::Route upstream([&](const client::Outgoing& request, const auto& decode) -> Status {
    wire::Reader in(body);
    GNEISS_RETURN_IF_ERROR(decode(
        in, std::clamp<std::int16_t>(version, request.api.version_min, request.api.version_max)));
    return {};
  });
  const TopicPartition tp{"t", PartitionId(0)};
  ProblemLog problems;
  if (const auto reply = upstream.Call(client::Metadata())) UseMetadata(*reply);
  if (const auto reply = upstream.Call(client::Fetch{{{tp}}})) UseFetched(reply->partitions.at(0));
  if (const auto reply = upstream.Call(client::ListOffsets{{{tp}}})) CHECK_EQ(reply->size(), 1U);
  if (const auto reply = upstream.Call(client::Produce{{{tp, {}}}}))
    CHECK_EQ(reply->partitions.at(0).index, 0);
  if (const auto reply = upstream.Call(client::FindCoordinator{"g"}))
    CHECK(reply->error_code != 0 || reply->node_id >= 0);
  if (const auto reply = upstream.Call(client::OffsetFetch{"g"})) {
    for (const auto& [partition, position] :
         ReadUpstreamPositions("g", *reply, problems).partitions) {
      CHECK(position.is_unstable || position.offset >= Offset(0));
    }
  }
}

}  // namespace

}  // namespace gneiss::server

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  if (size == 0) return 0;
  gneiss::server::FuzzUpstream(
      data[0], gneiss::SharedBytes::CopyOf(std::as_bytes(std::span(data + 1, size - 1))));
  return 0;
}
