// SPDX-License-Identifier: Apache-2.0
#include "server/upstream/read_through.h"

#include <algorithm>
#include <iterator>
#include <set>
#include <string>
#include <utility>

#include "server/net/client/calls/fetch.h"
#include "server/net/client/calls/list_offsets.h"
#include "server/upstream/mirror/mirror_batches.h"
#include "server/upstream/proxy/source_leader.h"

namespace gneiss::server {
namespace {

using protocol::ErrorCode;

constexpr std::int32_t kReadThroughResponseBytes = 4 << 20;
constexpr std::size_t kReadThroughKeptBytes = 16 << 20;
constexpr std::size_t kReadThroughWaitersMax = 1024;  // of one read; others wait out their request
constexpr std::chrono::milliseconds kRecordsKeptFor{3'000}, kNoRecordsKeptFor{100};
constexpr std::chrono::milliseconds kUnreadRecordsKeptFor{30'000};

// A consumer would compare upstream's leader epoch with the local one.
void RemoveLeaderEpoch(MirrorBatch& batch) {
  records::StampedHeader header(batch.bytes.view());
  header.SetLeaderEpoch(kNoLeaderEpoch);
  std::string bytes(batch.bytes.text());
  std::ranges::copy(header.bytes(), std::as_writable_bytes(std::span(bytes)).begin());
  batch.bytes = SharedBytes::Own(std::move(bytes));
  batch.header.leader_epoch = kNoLeaderEpoch;
}

Result<UpstreamRecords> ToUpstreamRecords(const client::Fetch::Fetched& fetched, Offset from) {
  UpstreamRecords read{.error = ErrorCode::kNone,
                       .log_start = Offset(fetched.log_start_offset),
                       .last_stable = Offset(fetched.last_stable_offset),
                       .high_watermark = Offset(fetched.high_watermark)};
  GNEISS_ASSIGN_OR_RETURN(read.batches, SplitUpstreamBatches(client::BatchesOf(fetched).bytes));
  std::erase_if(read.batches, [from](const auto& one) { return one.header.last_offset() < from; });
  std::ranges::for_each(read.batches, RemoveLeaderEpoch);
  if (!fetched.aborted_transactions) return read;
  for (const auto& one : *fetched.aborted_transactions) {
    read.aborted.push_back({ProducerId(one.producer_id), Offset(one.first_offset)});
  }
  return read;
}

}  // namespace

ReadThrough::Key ReadThrough::KeyOf(const CacheMiss& miss, std::int8_t isolation_level) {
  return {{miss.partition->topic_id, miss.partition->tp.partition, isolation_level}, miss.offset};
}

std::vector<UpstreamRecordsPtr> ReadThrough::Read(std::span<const CacheMiss> misses,
                                                  std::int8_t isolation_level,
                                                  const std::function<void()>& wake) {
  const TimePoint now = Clock::System().Now();
  std::vector<UpstreamRecordsPtr> results;
  std::set<TopicPartition> asked;
  std::map<BrokerId, std::vector<CacheMiss>> by_leader;
  for (const CacheMiss& miss : misses) {
    const Key key = KeyOf(miss, isolation_level);
    const BrokerId leader = FindSourceLeader(client_, *miss.partition);
    const MutexLock lock(mutex_);
    if (results.emplace_back(Find(key, now)) != nullptr) continue;
    if (!asked.insert(miss.partition->tp).second) {  // a response has each partition only once
      results.back() = std::make_shared<UpstreamRecords>();
      continue;
    }
    auto& waiters = waiters_[key];
    if (waiters.empty()) by_leader[leader].push_back(miss);
    if (waiters.size() < kReadThroughWaitersMax) waiters.push_back(wake);
  }
  for (auto& [leader, wanted] : by_leader) Post(leader, {isolation_level, std::move(wanted)});
  return results;
}

UpstreamRecordsPtr ReadThrough::Find(const Key& key, TimePoint now) {
  const auto above = kept_.upper_bound(key);
  if (above == kept_.begin()) return nullptr;
  auto& [first, kept] = *std::prev(above);
  if (first.first != key.first || now >= kept.expires_at) return nullptr;
  const std::vector<MirrorBatch>& batches = kept.records->batches;
  const Offset last = batches.empty() ? first.second : batches.back().header.last_offset();
  if (key.second > last) return nullptr;
  kept.expires_at = std::min(kept.expires_at, now + kRecordsKeptFor);
  return kept.records;
}

void ReadThrough::Post(BrokerId leader, Request request) {
  request.results.resize(request.misses.size());
  const auto shared = std::make_shared<Request>(std::move(request));
  // Also runs if the task is dropped.
  const std::shared_ptr<void> completion(nullptr, [this, shared](void*) { Complete(*shared); });
  if (leader < BrokerId(0)) return;
  workers_.Post(leader, [this, leader, shared, completion] {
    if (Fetch(leader, *shared)) return;
    for (const CacheMiss& miss : shared->misses) client_.RequestRefresh(miss.partition->tp.topic);
  });
}

Status ReadThrough::Fetch(BrokerId leader, Request& request) const {
  client::Fetch call{.isolation_level = request.isolation_level,
                     .bytes_max = kReadThroughResponseBytes};
  for (const auto& [cache, offset] : request.misses) {
    // A former leader would answer as a follower, whose log may lag.
    const client::TopicPtr topic = client_.FindTopic(cache->tp.topic);
    const LeaderEpoch epoch = topic ? topic->LeaderOf(cache->tp.partition).epoch : kNoLeaderEpoch;
    call.partitions.push_back({cache->tp, offset, epoch, cache->config->link.source->topic_id});
  }
  const auto connection = client_.Borrow(leader);
  GNEISS_ASSIGN_OR_RETURN(const auto reply, connection->Call(call));
  client::ListOffsets log_starts;
  std::vector<UpstreamRecords*> out_of_range;
  for (std::size_t i = 0; i < request.misses.size(); ++i) {
    const auto& [cache, offset] = request.misses[i];
    if (cache->config->link.source->cluster_id != connection->cluster_id()) continue;
    const ErrorCode error = protocol::ErrorCodeFromWire(reply.partitions[i].error_code);
    if (error == ErrorCode::kOffsetOutOfRange) {
      log_starts.partitions.push_back({cache->tp, client::kEarliest});
      out_of_range.push_back(&request.results[i]);
    } else if (error == ErrorCode::kTopicAuthorizationFailed) {
      request.results[i].error = error;
    } else if (error != ErrorCode::kNone) {
      client_.RequestRefresh(cache->tp.topic);
    } else if (auto read = ToUpstreamRecords(reply.partitions[i], offset)) {
      request.results[i] = std::move(*read);
    } else {
      client_.problems().Report(
          "records of topic " + cache->tp.topic,
          "cannot read upstream's topic " + cache->tp.topic + ": " + read.error().detail);
    }
  }
  if (out_of_range.empty()) return {};
  GNEISS_ASSIGN_OR_RETURN(const auto listed, connection->Call(log_starts));
  for (std::size_t i = 0; i < out_of_range.size(); ++i) {
    if (listed[i].error_code != 0) {
      client_.RequestRefresh(log_starts.partitions[i].tp.topic);
      continue;
    }
    *out_of_range[i] = {ErrorCode::kOffsetOutOfRange, Offset(listed[i].offset)};
  }
  return {};
}

void ReadThrough::Complete(Request& request) {
  std::vector<std::function<void()>> woken;
  {
    const TimePoint now = Clock::System().Now();
    const MutexLock lock(mutex_);
    Trim(now);
    const bool has_records =
        std::ranges::any_of(request.results, [](const auto& one) { return !one.batches.empty(); });
    for (std::size_t i = 0; i < request.misses.size(); ++i) {
      const Key key = KeyOf(request.misses[i], request.isolation_level);
      std::ranges::move(waiters_.extract(key).mapped(), std::back_inserter(woken));
      UpstreamRecords& read = request.results[i];
      std::size_t bytes = 0;
      for (const MirrorBatch& batch : read.batches) bytes += sizeof(batch) + batch.bytes.size();
      if (bytes == 0 && has_records && key.second < read.high_watermark) continue;  // did not fit
      kept_[key] = {std::make_shared<UpstreamRecords>(std::move(read)),
                    now + (bytes > 0 ? kUnreadRecordsKeptFor : kNoRecordsKeptFor), bytes};
    }
  }
  for (const auto& wake : woken) wake();
}

// Drops what has expired, and the oldest responses beyond the limit.
void ReadThrough::Trim(TimePoint now) {
  std::map<TimePoint, std::size_t, std::greater<>> bytes_by_expiry;
  for (const auto& [key, kept] : kept_) bytes_by_expiry[kept.expires_at] += kept.bytes;
  TimePoint cutoff = now;
  std::size_t total = 0;
  for (const auto& [expires_at, bytes] : bytes_by_expiry) {
    total += bytes;
    if (total > kReadThroughKeptBytes) cutoff = std::max(cutoff, expires_at);
  }
  std::erase_if(kept_, [&](const auto& entry) {
    return entry.second.expires_at <= (entry.second.bytes > 0 ? cutoff : now);
  });
}

}  // namespace gneiss::server
