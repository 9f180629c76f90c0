// SPDX-License-Identifier: Apache-2.0
#include "server/upstream/mirror/divergence_search.h"

#include <algorithm>
#include <optional>

#include "server/net/client/calls/fetch.h"
#include "server/net/client/calls/list_offsets.h"
#include "server/upstream/client/upstream_client.h"
#include "server/upstream/mirror/mirror_state.h"

namespace gneiss::server {
namespace {

Status CheckSearchResponse(std::int16_t code) {
  if (code == 0) return {};
  return Fail(Errc::kNotLeader,
              "upstream returned " + std::string(ToString(protocol::ErrorCodeFromWire(code))));
}

Result<Offset> ListUpstreamOffset(UpstreamConnection& leader, const Partition& cache,
                                  TimestampMs timestamp) {
  client::ListOffsets call;
  call.partitions.push_back({cache.tp, timestamp});
  GNEISS_ASSIGN_OR_RETURN(const auto listed, leader.Call(call));
  GNEISS_RETURN_IF_ERROR(CheckSearchResponse(listed[0].error_code));
  return Offset(listed[0].offset);
}

// The first one with records in [from, end). None also if it was evicted or cannot be read.
std::optional<MirrorBatch> NextCachedBatch(const Partition& cache, Offset from, Offset end) {
  while (from < end) {
    const auto view = cache.log->Read(from, {.bytes_max = 1, .upper_bound = end});
    if (!view || view->batches.empty()) break;
    const SharedBytes bytes = view->batches.front();
    const auto header = records::BatchHeader::Parse(bytes.view());
    if (!header) break;
    if (header->record_count > 0) return MirrorBatch{*header, bytes};
    from = header->next_offset();
  }
  return std::nullopt;
}

// The logs agree below `low`, and differ from `high` on.
Result<Offset> Bisect(UpstreamConnection& leader, const Partition& cache) {
  GNEISS_ASSIGN_OR_RETURN(const Offset start, ListUpstreamOffset(leader, cache, client::kEarliest));
  GNEISS_ASSIGN_OR_RETURN(const Offset end, ListUpstreamOffset(leader, cache, client::kLatest));
  const engine::LogOffsets log = cache.log->offsets();
  Offset low = std::max(start, log.log_start), high = std::min(end, log.log_end);
  while (low < high) {
    const Offset middle = low + (high - low) / 2;
    const std::optional<MirrorBatch> local = NextCachedBatch(cache, middle, high);
    if (!local) {
      high = middle;
      continue;
    }
    const Offset from = std::max(low, local->header.base_offset);
    const client::Fetch call{
        .partitions = {{cache.tp, from, kNoLeaderEpoch, cache.config->link.source->topic_id}},
        .partition_bytes_max = 1};
    GNEISS_ASSIGN_OR_RETURN(const auto reply, leader.Call(call));
    GNEISS_RETURN_IF_ERROR(CheckSearchResponse(reply.partitions[0].error_code));
    GNEISS_ASSIGN_OR_RETURN(const auto fetched,
                            SplitUpstreamBatches(client::BatchesOf(reply.partitions[0]).bytes));
    if (fetched.empty()) return Fail(Errc::kWouldBlock, "upstream throttles the fetch");
    // A batch that upstream has compacted away proves nothing, and to repeat is better than to
    // skip.
    const records::BatchHeader& found = fetched.front().header;
    const bool is_kept = found.record_count > 0 && found.base_offset <= local->header.last_offset();
    if (is_kept && UpstreamHas(*local, fetched, cache.config->cleanup_compact)) {
      low = local->header.next_offset();
    } else {
      high = std::min(middle, from);
    }
  }
  return std::max(start, high);
}

}  // namespace

Result<Offset> FindDivergingOffset(UpstreamClient& client, const Partition& cache) {
  const client::TopicPtr topic = client.FindTopic(cache.tp.topic);
  const BrokerId leader = topic ? topic->LeaderOf(cache.tp.partition).id : BrokerId(-1);
  Result<Offset> found = Fail(Errc::kNotLeader, "upstream's leader is not known");
  if (leader >= BrokerId(0) && topic->cluster_id == cache.config->link.source->cluster_id)
    found = Bisect(*client.Borrow(leader), cache);
  if (!found) client.RequestRefresh(cache.tp.topic);
  return found;
}

}  // namespace gneiss::server
